import type { AgentContext } from "#agent/agent-context.ts";
import { agentExtensionList } from "#agent/agent-services.ts";
import { definePart } from "#platform/board/board-part.ts";
import { ownTimeZone } from "#platform/host/own-time-zone.ts";
import { rolloutsExtension } from "../board/agent-extension.ts";
import { restartQuestionService } from "../contract/not-now-names.ts";

export const rolloutsPart = definePart({
  name: "rollouts",
  gives: { extension: agentExtensionList, openRestartQuestion: restartQuestionService },
  start({ board, lacksLeader }) {
    const agent = Promise.withResolvers<AgentContext>();
    return {
      extension(host) {
        agent.resolve(host.context);
        const localTime = { trustedMs: () => board.time.certainMs, zoneName: ownTimeZone };
        return rolloutsExtension(host, { localTime, lacksLeader });
      },
      async openRestartQuestion(purpose, round) {
        const { openRestartQuestion } = await import("../board/ask-container.ts");
        return openRestartQuestion(await agent.promise, purpose, round);
      },
      stop() {},
    };
  },
});
