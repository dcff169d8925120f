/** The actions behind `bramble hardware` and `bramble report`. */
import type { BoardHardware } from "#protocol/board-hardware.ts";

export interface MonitoringActions {
  /** The hardware of this machine, with or without a fleet. */
  hardware(): Promise<BoardHardware>;
  /** Reads Bramble's recent log on this machine. Throws if the system has no systemd journal. */
  journal(): Promise<string>;
  /** Writes texts, by their names, into a new compressed archive that only its owner can read. */
  writeArchive(path: string, files: ReadonlyMap<string, string>): Promise<void>;
}
