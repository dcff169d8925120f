import { extensionPart } from "../../../platform/board/extension-part.ts";
import { composeExtension } from "../board/agent-extension.ts";

export const composePart = extensionPart("compose", composeExtension);
