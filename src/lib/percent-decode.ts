/** Decodes percent-encoded text. Returns undefined for a bad escape or invalid UTF-8. */
export function percentDecode(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined;
  }
}
