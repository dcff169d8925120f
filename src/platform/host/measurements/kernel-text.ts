/**
 * Reads the small files in which the kernel shows its state, in `/proc` and `/sys`. The read is synchronous: there is no
 * disk to wait for, and a promise wakes two threads several times, which costs an idle board five times as much.
 */
import { readdirSync, readFileSync } from "node:fs";

/** Reads a file in `/proc` or `/sys`; empty if it is missing or unreadable. */
export function readKernelFile(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}

/** The entries of a directory; empty if it is missing or cannot be read. */
export function listKernelDirectory(directory: string): readonly string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}
