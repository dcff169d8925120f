import { agentExtensionList } from "#agent/agent-services.ts";
import type { AgentExtension, ExtensionHost } from "#agent/extension.ts";
import { type BoardPart, definePart, type SharedContext } from "./board-part.ts";

/** A part that only adds an extension to the agent. The agent starts and stops the extension. */
export function extensionPart(
  name: string,
  open: (host: ExtensionHost, context: SharedContext) => AgentExtension,
): BoardPart {
  return definePart({
    name,
    gives: { extension: agentExtensionList },
    start: (context) => ({ extension: (host) => open(host, context), stop() {} }),
  });
}
