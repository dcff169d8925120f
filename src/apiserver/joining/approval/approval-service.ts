/** Connects the waiting list to a voter's API. Its code is loaded when a board or an administrator first asks. */
import { approvePath, denyPath, waitingListPath } from "#protocol/waiting-boards.ts";
import type { ApiPlugin } from "../../api-plugin.ts";
import type { AnswerAsker } from "../join-service.ts";
import type { ApprovalOptions } from "./approval-options.ts";

export interface ApprovalService {
  readonly answerAsker: AnswerAsker;
  readonly plugin: ApiPlugin;
}

export function createApprovalService(options: ApprovalOptions): ApprovalService {
  const loadDecisions = () => import("./decide-requests.ts");
  return {
    answerAsker: async (asker) => (await import("./answer-asker.ts")).answerAsker(options, asker),
    plugin: {
      operations: {
        [waitingListPath]: async () => (await loadDecisions()).showWaitingList(options),
        [approvePath]: async (_, body) => (await loadDecisions()).approveBoard(options, body),
        [denyPath]: async (_, body) => (await loadDecisions()).denyBoards(options, body),
      },
    },
  };
}
