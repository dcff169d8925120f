/** Without this in a copy report, a leader of 0.9.0 takes the board for one of 0.6.0, and skips checks before it drops a copy. */
export const copyReportFormat = { format: 2 } as const;
