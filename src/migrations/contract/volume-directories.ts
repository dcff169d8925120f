/**
 * Release 0.6.0 renamed a directory before it removed it, and a power cut left it under this name. It may be on any disk,
 * also one that is not mounted now, so it goes when a directory of its former name goes to the trash.
 */
export function nameInterruptedRemoval(path: string): string {
  return `${path}.removed`;
}
