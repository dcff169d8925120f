/** Faults that releases have had, as changes of the source text. The simulation must find each when it is put back. */
import type { KnownFault } from "../rehearsal/known-faults.ts";

const projects = "src/capabilities/rollouts/leader/projects";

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
  // An undo takes back only one service, and the others go on to every board.
  "half-undone": {
    story: /\(mixture\).* is Stopped.*nobody has applied together/s,
    substitutions: [
      {
        file: `${projects}/put-back.ts`,
        from: "hasFailed ? service.set.spec : set.spec",
        to: "hasFailed && name === listed[0].name ? service.set.spec : set.spec",
      },
    ],
  },
  // A service that is removed or renamed ends on a pinned board too.
  "pin-loses-service": {
    story: /\(pin broken\).*is pinned, but loses its pod/s,
    substitutions: [
      {
        file: `${projects}/plan-board.ts`,
        from: "const wanted = group.listServicesOn(version, board.node);",
        to: `const isListed = ({ service }) => group.project.spec.services.some(({ name }) => name === service.name);
          const wanted = group.listServicesOn(version, board.node)?.filter((each) => !board.target.isPinned || isListed(each));`,
      },
    ],
  },
  // "Not now" protects only the service that says it, so a busy till's database is replaced.
  "busy-alone": {
    story: /\(sale interrupted\).*stops (db|printer|sync)\S* although/s,
    substitutions: [
      {
        file: `${projects}/reconcile-turns.ts`,
        from: "!busy.has(copy)",
        to: `!busy.has(copy) || !writer.listArriving(plan.boards.find(({ live }) => live.includes(copy)))
          .some(({ name }) => name.startsWith("till"))`,
      },
    ],
  },
  // Each workload reaches the boards as soon as it is written, also if the apply then breaks off.
  "half-applied": {
    story: /\((not applied|mixture|needless restart)\).*an interrupted apply/s,
    substitutions: [
      { file: `${projects}/revision-maker.ts`, from: "if (!this.#isApplied(group)) return undefined;", to: "" },
    ],
  },
};
