/** Access to a board's files and programs below one root directory, which may be another system's. */
export interface HostRoot {
  /** Reads a file; undefined if it is missing or unreadable. Paths are absolute, as on the board itself. */
  text(path: string): Promise<string | undefined>;
  /** Lists a directory; empty if it is missing. */
  names(path: string): Promise<readonly string[]>;
  /** A symbolic link's target, as it is written; undefined where there is none. */
  link(path: string): Promise<string | undefined>;
  exists(path: string): Promise<boolean>;
  isExecutable(path: string): Promise<boolean>;
  /** Returns the size and free space of the file system of `path`, or of its nearest existing parent. */
  space(path: string): Promise<{ readonly sizeBytes: number; readonly freeBytes: number } | undefined>;
  /** Maps the path of a Unix socket on the board to its path on this machine. */
  socket(path: string): string;
  /** Replaces a file atomically. */
  write(path: string, text: string): Promise<void>;
  /** Runs a program and returns its output. Throws if it is missing or fails. */
  run(command: readonly [string, ...string[]], input?: string): Promise<string>;
}
