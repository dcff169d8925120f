/** The steps of a rollout on one board. `owed`: the board is away, and gets the version that is current when it returns. */
export const boardStepNames = ["gone back", "switching", "fetching", "waiting", "owed", "done"] as const;
export type BoardStep = (typeof boardStepNames)[number];
