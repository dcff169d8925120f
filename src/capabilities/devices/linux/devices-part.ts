import { agentExtensionList, streamServersList } from "#agent/agent-services.ts";
import { textServer } from "#agent/streams/stream-servers.ts";
import { definePart } from "#platform/board/board-part.ts";
import { devicesExtension } from "../board/agent-extension.ts";

const loadFiles = async () => (await import("./device-files.ts")).boardDeviceFiles();

export const devicesPart = definePart({
  name: "devices",
  gives: { extension: agentExtensionList, streams: streamServersList },
  start: () => ({
    extension: (host) => devicesExtension(host, loadFiles),
    streams: { devices: textServer(async () => JSON.stringify({ devices: await (await loadFiles()).scan() })) },
    stop() {},
  }),
});
