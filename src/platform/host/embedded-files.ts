/** Files embedded in the single executable; undefined if the program runs from files. */
import { Buffer } from "node:buffer";
import { getAssetKeys, getRawAsset, isSea } from "node:sea";

/** Whether this process is the single executable, which cannot run other scripts as `node` can. */
export const isSingleExecutable: boolean = isSea();

/** Returns a file embedded in the executable, or undefined. The buffer must not be modified. */
export function embeddedFile(name: string): Buffer | undefined {
  return isSingleExecutable && getAssetKeys().includes(name) ? Buffer.from(getRawAsset(name)) : undefined;
}
