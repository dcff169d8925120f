/** Connects the claims and the directories of volumes to a board's slice and reporter. */
import { join } from "node:path";
import type { BoardContext } from "../../../agent/board-context.ts";
import type { Archiver, Mounts } from "../../../agent/ports/files.ts";
import { BoardClaims } from "./board-claims.ts";
import type { DiskCalls } from "./disk-calls.ts";
import { VolumeDirectories } from "./volume-directories.ts";

interface ClaimPorts {
  readonly dataDir: string;
  readonly calls: DiskCalls;
  readonly mounts: Mounts;
  readonly archiver: Archiver | undefined;
}

export function openClaims(context: BoardContext, { dataDir, calls, mounts, archiver }: ClaimPorts): BoardClaims {
  const { node, clock, log, desired, reporter, onError } = context;
  const directories = new VolumeDirectories({
    volumesDirectory: join(dataDir, "volumes"),
    calls,
    clock,
    volumes: () => desired.slice.value.view.persistentVolumes,
    onError,
  });
  return new BoardClaims({
    node,
    directories,
    mounts,
    archiver,
    clock,
    log: log.with({ room: "agent" }),
    events: reporter.events,
    report: reporter.report,
    isInStep: () => desired.isInStep.value,
  });
}
