/** Faults that releases have had, as changes of the source text. The simulation must find each when it is put back. */
import type { KnownFault } from "../rehearsal/known-faults.ts";

const history = "src/capabilities/history/leader";

export const knownFaults: Readonly<Record<string, KnownFault>> = {
  // An outage at another site than the leader's has no entry until it needs attention, 90 s later.
  "held-outage": {
    story: /missing outage/,
    substitutions: [{ file: `${history}/problems/record-problems.ts`, from: "...held, ", to: "" }],
  },
  // An outage begins when the leader notices it.
  "dated-when-noticed": {
    story: /invented outage/,
    substitutions: [
      { file: "src/telemetry/availability/board-states.ts", from: "mayBeEarlier ? nowMs : seenMs", to: "nowMs" },
    ],
  },
  // Boots up to 5 minutes apart are one power cut.
  "chained-boots": {
    story: /invented boot|separate power cuts/,
    substitutions: [{ file: `${history}/read/group-entries.ts`, from: 'later.severity === "info"', to: "true" }],
  },
  // A common power cut has the smallest bound of its boards.
  "smallest-bound": {
    story: /false time without power/,
    substitutions: [
      { file: `${history}/read/group-entries.ts`, from: "Math.max(...bounds)", to: "Math.min(...bounds)" },
    ],
  },
  // Each voter dates a problem by its own first look.
  "ages-untold": {
    story: /changed age/,
    substitutions: [
      { file: "src/telemetry/availability/board-states.ts", from: "problemAges.tell()", to: "undefined" },
    ],
  },
  // With a board offline, the page of an undone rollout says "complete".
  "undo-hidden": {
    story: /hidden undo/,
    substitutions: [
      {
        file: "src/dashboard/state/workload-progress.ts",
        from: 'result === "Undone" && !seen',
        to: 'result === "Undone" && !seen && !workload.boards?.some(({ state }) => state === "offline")',
      },
    ],
  },
  // One offline board makes a healthy application Degraded or Unknown.
  "offline-degrades": {
    story: /false state/,
    substitutions: [
      {
        file: "src/telemetry/verdicts/judge.ts",
        from: "!boards.every(isOffline)",
        to: "boards.length > 0 && !boards.some(isOffline)",
      },
    ],
  },
};
