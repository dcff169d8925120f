/** The part of `@exodus/bytes/encoding-lite.js` that is used here, for code that is compiled without Node's types. */
export function legacyHookDecode(bytes: Uint8Array): string;
export function getBOMEncoding(bytes: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" | null;
