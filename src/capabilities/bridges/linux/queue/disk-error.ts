import { withDiskRemedy } from "#lib/disk-faults.ts";
import { DiskFullError } from "#replication/ports.ts";

export function describeDiskError(error: unknown, action: "stored" | "parked" = "stored"): string {
  const cause =
    error instanceof DiskFullError ? "the board's disk is full: free some space on it" : withDiskRemedy(error);
  return `messages cannot be ${action}: ${cause}`;
}
