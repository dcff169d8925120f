/** Deletes the entries of `kept` that were added first, until at most `sizeMax` are left. */
export function forgetOldest<Key>(kept: Map<Key, unknown> | Set<Key>, sizeMax: number): void {
  for (const key of kept.keys()) {
    if (kept.size <= sizeMax) return;
    kept.delete(key);
  }
}
