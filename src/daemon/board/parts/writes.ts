/** Measures what the board writes a day, and reports a card that this wears out. It keeps its samples in memory, below /run. */
import { statfs } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { diskWritesService } from "#agent/agent-services.ts";
import {
  addSample,
  averageWrites,
  bytesPerDay,
  cardBytesPerDayMax,
  cardWearFault,
  findMainWriter,
  isWearing,
  type WriteSample,
  writerKinds,
} from "#agent/disk/disk-writes.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { pulseMs } from "#lib/clock.ts";
import type { Outcome, PartContext } from "#lib/parts/part-loop.ts";
import { definePart, startLoop } from "#platform/board/board-part.ts";
import { directoryRoot } from "#platform/host/doctor/directory-root.ts";
import { findDiskOfPath } from "#platform/host/doctor/storage-facts.ts";
import { readKernelFile } from "#platform/host/measurements/kernel-text.ts";
import {
  addToTally,
  emptyTally,
  type ProcessTable,
  readProcessTable,
} from "#platform/host/measurements/writer-tally.ts";
import { readRunRecord, writeRunRecord } from "#platform/host/run-record.ts";
import type { DiskWrites } from "#protocol/telemetry/node-telemetry.ts";

export const writesPart = definePart({
  name: "writes",
  gives: { diskWrites: diskWritesService },
  start(context) {
    const { board, desired } = context;
    return startWrites(context, { dataDir: board.directory.path, pods: () => desired.slice.value.view.pods.values() });
  },
});

const sampleMs = 450 * pulseMs;
const bytesPerSector = 512;

const recordSchema = z.object({
  disk: z.string(),
  hourly: z.array(z.object({ uptimeSeconds: z.number(), writtenBytes: z.number(), usedBytes: z.number() })).readonly(),
  tally: z.object({
    writers: z.array(z.object({ kind: z.enum(writerKinds), name: z.string(), bytes: z.number() })).readonly(),
    diskBytes: z.number(),
  }),
  isWearing: z.boolean(),
});
type WritesRecord = z.infer<typeof recordSchema>;

interface WritingBoard {
  readonly dataDir: string;
  readonly pods: () => Iterable<Pod>;
  /** `/` except in tests. */
  readonly root?: string;
}

export function startWrites(context: PartContext, { dataDir, pods, root = "/" }: WritingBoard) {
  const recordPath = join(root, "run/bramble/writes.json");
  let record: WritesRecord | undefined;
  let figure: DiskWrites | undefined;
  let previous: { readonly sample: WriteSample; readonly processes: ProcessTable | undefined } | undefined;

  const reconcile = async (): Promise<Outcome> => {
    const watched = await findWatchedDisk(root, dataDir);
    const sample = watched && (await readSample(root, watched));
    if (watched === undefined || sample === undefined) return { againMs: sampleMs };
    const { disk, isCard } = watched;
    record ??= await readRunRecord(recordPath, recordSchema);
    if (record?.disk !== disk) record = { disk, hourly: [], tally: emptyTally, isWearing: false };
    const hourly = addSample(record.hourly, sample);
    const average = averageWrites(hourly, sample, sampleMs / 2_000);
    figure = average && { disk, ...average };

    // Processes are read only while there is something to explain.
    const rate = Math.max(average?.bytesPerDay ?? 0, bytesPerDay(previous?.sample ?? sample, sample));
    const after = isCard && rate > cardBytesPerDayMax / 2 ? readProcessTable(root) : undefined;
    const before = previous?.processes;
    const diskBytes = sample.writtenBytes - (previous?.sample ?? sample).writtenBytes;
    const podOf = (id: string) => namePodOf(id, pods());
    const tally = before && after ? addToTally(record.tally, { before, after, diskBytes, root, podOf }) : record.tally;
    previous = { sample, processes: after };

    record = { disk, hourly, tally, isWearing: isCard && isWearing(hourly, record.isWearing) };
    // Without the record, a restart only begins to measure again. Another part reports a full /run.
    await writeRunRecord(recordPath, record, 0o600).catch(() => {});
    const faults = record.isWearing ? [cardWearFault(disk, findMainWriter(tally.writers, tally.diskBytes))] : [];
    return { faults, againMs: sampleMs };
  };

  const failure = {
    reason: "WritesNotMeasured",
    message: "the board cannot measure the writes to its disk",
    remedy: "see dmesg on the board, and check its disk",
    condition: "Degraded",
  } as const;
  const loop = startLoop({ name: "writes", failure, reconcile }, context);
  return { diskWrites: () => figure, whenIdle: () => loop.whenIdle(), stop: () => loop.stop() };
}

interface WatchedDisk {
  /** The kernel's name, such as `mmcblk0`. */
  readonly disk: string;
  readonly isCard: boolean;
  /** A directory on it. */
  readonly path: string;
}

/** The disk with Bramble's data, unless only the system is on a card. Undefined if there is no block device, as in a container. */
async function findWatchedDisk(root: string, dataDir: string): Promise<WatchedDisk | undefined> {
  const disks: WatchedDisk[] = [];
  for (const path of [dataDir, "/"]) {
    const { device, medium } = await findDiskOfPath(directoryRoot(root), path);
    if (device !== undefined) disks.push({ disk: device, isCard: medium === "sd" || medium === "emmc", path });
  }
  return disks.find(({ isCard }) => isCard) ?? disks[0];
}

async function readSample(root: string, { disk, path }: WatchedDisk): Promise<WriteSample | undefined> {
  const fields = (file: string) => readKernelFile(join(root, file)).trim().split(/\s+/);
  // See Documentation/block/stat.rst of Linux.
  const sectors = fields(`sys/block/${disk}/stat`)[6];
  if (sectors === undefined) return undefined;
  const { blocks, bfree, bsize } = await statfs(join(root, path));
  return {
    uptimeSeconds: Number(fields("proc/uptime")[0]),
    writtenBytes: Number(sectors) * bytesPerSector,
    usedBytes: (blocks - bfree) * bsize,
  };
}

/** Names the pod's workload if it has one, because that outlasts its pods. */
function namePodOf(containerId: string, pods: Iterable<Pod>): string | undefined {
  for (const pod of pods) {
    const { containerStatuses = [], initContainerStatuses = [] } = pod.status ?? {};
    if (![...containerStatuses, ...initContainerStatuses].some((each) => each.containerID?.endsWith(containerId)))
      continue;
    const { resource, name } = podOwner(pod) ?? { resource: "pods", name: pod.metadata.name };
    return `${resource.replace(/s$/, "")} ${pod.metadata.namespace}/${name}`;
  }
  return undefined;
}
