/** The port to the directory that holds the Raft log. */

export interface Disk {
  /** Lists the file names in the directory, in no particular order. */
  list(): Promise<readonly string[]>;
  read(name: string): Promise<Uint8Array>;
  /**
   * Creates a file of `byteCount` zeros and writes them out, so that filling the file later changes no metadata.
   * Durable. Throws `DiskFullError` and leaves no file behind.
   */
  create(name: string, byteCount: number): Promise<void>;
  open(name: string): Promise<DiskFile>;
  /** Renames a file durably. The file `to` must not exist. */
  rename(from: string, to: string): Promise<void>;
  /** Removes a file durably. */
  remove(name: string): Promise<void>;
  freeBytes(): Promise<number>;
  /** CRC-32 of `bytes`, continued from `previous`, the checksum of the bytes before them. */
  checksum(bytes: Uint8Array, previous?: number): number;
}

export interface DiskFile {
  /**
   * Writes bytes, and resolves when they are on disk. A power cut before that leaves each 512-byte sector either old or
   * new. After a failure the content of the range is unknown.
   */
  write(at: number, bytes: Uint8Array): Promise<void>;
  close(): Promise<void>;
}
