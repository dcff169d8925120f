/** Judges a board's sensors and its disk. The board, the doctor and the dashboard share these thresholds. */
import type { Fault } from "./fault.ts";

export interface HardwareReading {
  readonly temperatureCelsius?: number | undefined;
  readonly underVoltage?: boolean | undefined;
  /** The file system with Bramble's data. */
  readonly disk?: { readonly usedBytes: number; readonly totalBytes: number } | undefined;
  readonly isReadOnly?: boolean | undefined;
  /** The used percentage of the disk's rated lifetime; may exceed 100. */
  readonly diskLifeUsedPercent?: number | undefined;
}

/** A Raspberry Pi slows down at 80 °C, and more so at 85. */
export const hotCelsius = 80;
const tooHotCelsius = 85;
const cooledCelsius = 75;
const fullShare = 0.9;
const nearlyNoneLeftShare = 0.97;
const freedShare = 0.87;
/** The wear, in percent, at which a disk counts as worn. An eMMC reports steps of 10%, and warns from 80% on. */
export const wornPercent = 81;

/** Returns the faults in a reading. `lasts` tests whether a fault is already present; it then ends at a lower threshold. */
export function hardwareFaults(reading: HardwareReading, lasts: (reason: string) => boolean): readonly Fault[] {
  const { underVoltage, temperatureCelsius = 0, disk, isReadOnly, diskLifeUsedPercent = 0 } = reading;
  const used = disk === undefined || disk.totalBytes === 0 ? 0 : disk.usedBytes / disk.totalBytes;
  const found = (isPresent: boolean | undefined, fault: Omit<Fault, "condition">): readonly Fault[] =>
    isPresent === true ? [{ ...fault, condition: "Degraded" }] : [];
  return [
    ...found(underVoltage, {
      reason: "UnderVoltage",
      message: "the supply voltage is too low, so the board slows down and may lose writes",
      remedy: "use the power supply that the manufacturer recommends, and a short, thick cable",
      isCritical: true,
      isSteady: true,
    }),
    ...found(temperatureCelsius >= (lasts("Hot") ? cooledCelsius : hotCelsius), {
      reason: "Hot",
      message: `the CPU has reached ${hotCelsius} °C, so the board slows down to protect itself`,
      remedy: "add a heat sink or a fan, and let air circulate",
      isCritical: temperatureCelsius >= tooHotCelsius,
    }),
    ...found(isReadOnly, {
      reason: "DiskReadOnly",
      message: "the disk with the board's data is read-only, so the board applies no changes and starts no new pods",
      remedy: "see dmesg on the board: after disk errors, replace the card; otherwise mount it for writing again",
      isCritical: true,
    }),
    ...found(used >= (lasts("DiskNearlyFull") ? freedShare : fullShare), {
      reason: "DiskNearlyFull",
      message: "the disk with the board's data is nearly full",
      remedy: "remove unused images and volumes: docker system df or podman system df shows what uses the space",
      isCritical: used >= nearlyNoneLeftShare,
    }),
    ...found(diskLifeUsedPercent >= wornPercent, {
      reason: "DiskWorn",
      message: "the disk has used most of its expected lifetime",
      remedy: "move the board to a new disk before this one fails, and take a snapshot first: bramble snapshot save",
      isCritical: diskLifeUsedPercent > 100,
    }),
  ];
}
