import { extensionPart } from "../../../platform/board/extension-part.ts";
import { devicesExtension } from "../board/agent-extension.ts";

const loadFiles = async () => (await import("./device-files.ts")).boardDeviceFiles();

export const devicesPart = extensionPart("devices", (host) => devicesExtension(host, loadFiles));
