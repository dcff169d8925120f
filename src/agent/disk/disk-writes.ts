/** Computes how much a disk is written a day, and whether that wears out a card. Pure. */

import { lifetimes } from "#lib/lifetimes.ts";
import type { Fault } from "#lib/parts/fault.ts";
import type { DiskWrites } from "#protocol/telemetry/node-telemetry.ts";

/** A disk's counters at one moment. */
export interface WriteSample {
  /** Unlike a date, it never jumps; unlike the monotonic clock of a process, it outlasts a restart. */
  readonly uptimeSeconds: number;
  readonly writtenBytes: number;
  /** The used space of its file system. */
  readonly usedBytes: number;
}

/** `log` is that of a pod. `ended` are programs that began and ended between two samples. */
export const writerKinds = ["pod", "log", "engine", "journal", "bramble", "program", "ended"] as const;

export interface Writer {
  readonly kind: (typeof writerKinds)[number];
  /** Of a pod or a program; otherwise empty. */
  readonly name: string;
}

/** The bytes that a writer has recently sent to any disk. */
export interface WriterBytes extends Writer {
  readonly bytes: number;
}

const hourSeconds = 3_600;
const dayHours = 24;
const daySeconds = dayHours * hourSeconds;

/** At this rate, a card of 32 GB that multiplies small writes by ten is rewritten 1,000 times in three years. */
export const cardBytesPerDayMax = lifetimes.card.dailyBytes;
/** A fault ends only below this share of the limit. */
const recoveredShare = 2 / 3;
/** Writes count as lasting after so many hours in a row, or on so many days in a row. */
const lastingHours = 6;
const lastingDays = 3;
const recoveredHours = 2;

/** Adds a sample to those of the last days, which are an hour apart, the oldest first. */
export function addSample(hourly: readonly WriteSample[], sample: WriteSample): readonly WriteSample[] {
  const last = hourly.at(-1);
  // The counters of a disk begin again when it is plugged in again.
  if (last === undefined || sample.writtenBytes < last.writtenBytes) return [sample];
  if (sample.uptimeSeconds - last.uptimeSeconds < hourSeconds) return hourly;
  return [...hourly.slice(-lastingDays * dayHours), sample];
}

/** The rate since a day ago, or since the first sample. Undefined while that is less than `secondsMin` old. */
export function averageWrites(
  hourly: readonly WriteSample[],
  now: WriteSample,
  secondsMin: number,
): Omit<DiskWrites, "disk"> | undefined {
  const from = hourly.findLast(({ uptimeSeconds }) => now.uptimeSeconds - uptimeSeconds >= daySeconds) ?? hourly[0];
  const measuredSeconds = Math.round(now.uptimeSeconds - (from ?? now).uptimeSeconds);
  if (from === undefined || measuredSeconds < secondsMin) return undefined;
  return { bytesPerDay: Math.round(bytesPerDay(from, now)), measuredSeconds };
}

export function bytesPerDay(from: WriteSample, to: WriteSample): number {
  return ((to.writtenBytes - from.writtenBytes) * daySeconds) / Math.max(1, to.uptimeSeconds - from.uptimeSeconds);
}

/** Whether a card gets too many writes hour after hour, or day after day. `wasWearing` is the previous result. */
export function isWearing(hourly: readonly WriteSample[], wasWearing: boolean): boolean {
  const limit = cardBytesPerDayMax * (wasWearing ? recoveredShare : 1);
  const exceeds = (periods: number, hoursEach: number) =>
    Array.from({ length: periods }, (_, back) => {
      const to = hourly.at(-1 - back * hoursEach);
      const from = hourly.at(-1 - (back + 1) * hoursEach);
      return from !== undefined && to !== undefined && rewrittenPerDay(from, to) > limit;
    });
  const steadily = wasWearing ? exceeds(recoveredHours, 1).some(Boolean) : exceeds(lastingHours, 1).every(Boolean);
  return steadily || exceeds(lastingDays, dayHours).every(Boolean);
}

/** Leaves out what has stayed on the disk, such as a download. An image is written twice: packed and unpacked. */
function rewrittenPerDay(from: WriteSample, to: WriteSample): number {
  const keptBytes = Math.max(0, to.usedBytes - from.usedBytes);
  return bytesPerDay(from, { ...to, writtenBytes: to.writtenBytes - 2 * keptBytes });
}

/** A flushed write of 4 KiB costs the disk up to ten times as much, so a writer with a small share can be the cause. */
const writerShareMin = 0.03;

/** The writer that explains `diskBytes` best. One that wrote far more than the card got writes mostly to another disk. */
export function findMainWriter(writers: readonly WriterBytes[], diskBytes: number): Writer | undefined {
  const large = writers
    .filter(({ bytes }) => bytes >= diskBytes * writerShareMin)
    .toSorted((one, other) => other.bytes - one.bytes);
  return large.find(({ bytes }) => bytes <= 2 * diskBytes) ?? large[0];
}

export function cardWearFault(disk: string, writer: Writer | undefined): Fault {
  const { source, remedy } = describeWriter(writer);
  return {
    reason: "CardWearsFast",
    message: `the card ${disk} gets more than ${cardBytesPerDayMax / 1e9} GB of writes a day, mostly from ${source}, and may fail within a few years`,
    remedy: `${remedy}; or move the board to an SSD`,
    condition: "Degraded",
    isSteady: true,
  };
}

function describeWriter(writer: Writer | undefined): { readonly source: string; readonly remedy: string } {
  const frequentStarts = "look for pods that restart or run every few minutes: bramble get pods -A -o wide";
  switch (writer?.kind) {
    case "pod":
      return { source: writer.name, remedy: "let it save less often, or give it an emptyDir with medium Memory" };
    case "log":
      return { source: `the log of ${writer.name}`, remedy: "lower its log level" };
    case "engine":
      return { source: "the container engine", remedy: `${frequentStarts}, and for pods that log much` };
    case "journal":
      return { source: "the system's journal", remedy: "see on the board which program fills it: journalctl -n 100" };
    case "bramble":
      return { source: "Bramble", remedy: "copy claims less often, and send fewer readings through bridges" };
    case "program":
      return { source: `the program ${writer.name}`, remedy: "stop that program on the board, or let it write less" };
    case "ended":
      return { source: "programs that run only briefly", remedy: `${frequentStarts}, and for cron jobs on the board` };
    case undefined:
      return { source: "no program that the kernel names", remedy: "look for swap on the card with bramble doctor" };
  }
}
