/** Without this in the job `list`, a board of 0.9.0 fails the job instead of naming the snapshots that it cannot read. */
export const partialList = { mayBePartial: true } as const;
