/** The board's device files, as the agent sees them. */
import type { PluggedDevice } from "../contract/board-devices.ts";

export interface DeviceFile {
  /** The path with symbolic links resolved. */
  readonly path: string;
  /** The type, major and minor number, such as `c 188 0`. After unplugging, another device may get the number. */
  readonly number: string;
  /** Differs each time that the file is created, and so each time that a device is plugged in. */
  readonly instance: string;
  readonly group: number;
}

export interface FoundDevice extends PluggedDevice {
  readonly files: readonly DeviceFile[];
}

/** A device file, or the device files of a folder by their relative paths. */
export type PathContent =
  | { readonly type: "file"; readonly file: DeviceFile }
  | { readonly type: "folder"; readonly files: ReadonlyMap<string, DeviceFile> }
  | { readonly type: "missing" }
  | { readonly type: "unusable"; readonly why: string };

export interface DeviceFiles {
  /** Returns a string that changes when a device is added or removed, or a path changes. Costs a few system calls. */
  changeMark(paths: readonly string[]): string;
  /** Whether udev has finished. While this is false, it may still add symbolic links. */
  isSettled(): boolean;
  scan(): Promise<readonly FoundDevice[]>;
  read(path: string): Promise<PathContent>;
  /** Creates a file for the same device in `directory`, which any user may open, and returns its path. */
  copy(file: DeviceFile, directory: string): Promise<string>;
}
