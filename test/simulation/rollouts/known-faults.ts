/** Faults that releases have had, as changes of the source text. The simulation must find each when it is put back. */
import type { KnownFault } from "../rehearsal/known-faults.ts";

export const knownFaults: Readonly<Record<string, KnownFault>> = {
  // Every old pod that is not Ready counts as broken, and is replaced outside the budget, also after a power cut.
  "starting-is-broken": {
    story: /\(over budget\).*power cut on/s,
    substitutions: [
      {
        file: "src/controllers/unready-pods.ts",
        from: "unready.filter((each) => readWaitMs(each) === 0 && !isVersionFailing(listAhead(each), places, nowMs))",
        to: "unready",
      },
    ],
  },
  // Nobody asks how a board did before, so its old trouble is charged to the new version.
  "past-ignored": {
    story: /\((undone|not reached)\).* is broken/s,
    substitutions: [
      {
        file: "src/controllers/daemon-set/board-pasts.ts",
        from: '{ type: "broken" };\nconst changing',
        to: '{ type: "changing", workedWith: undefined };\nconst changing',
      },
    ],
  },
  // A board that lacks a value, or anything else, gets the turn and keeps its pod, and no other board is chosen.
  "turn-kept": {
    story: /\(not reached\).* lacks the /s,
    substitutions: [
      {
        file: "src/controllers/daemon-set/rollout.ts",
        from: "reachable.filter((board) => !isOutdated(board) || !rules.passesTurn(board))",
        to: "reachable",
      },
      {
        file: "src/controllers/daemon-set/rollout.ts",
        from: "...queue.slice(0, budget)",
        to: "...queue.slice(0, budget).filter((board) => !rules.passesTurn(board))",
      },
    ],
  },
};
