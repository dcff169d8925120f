/** Base64 (RFC 4648 §4), implemented here because pure code may not use Node's or the browser's functions. */
const alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
const shape = /^[A-Za-z0-9+/]*={0,2}$/;

/** Whether the text is base64 with its padding. Linear in its length. */
export function isBase64(text: string): boolean {
  return text.length % 4 === 0 && shape.test(text);
}

/** The number of bytes that a base64 text encodes. */
export function base64ByteLength(text: string): number {
  const padding = text.endsWith("==") ? 2 : text.endsWith("=") ? 1 : 0;
  return Math.floor((text.length * 3) / 4) - padding;
}

/** Base64 of the text's UTF-8 bytes. */
export function base64OfText(text: string): string {
  return base64OfBytes(new TextEncoder().encode(text));
}

export function base64OfBytes(bytes: Uint8Array): string {
  const parts: string[] = [];
  for (let at = 0; at < bytes.length; at += 3) {
    const [a = 0, b, c] = bytes.subarray(at, at + 3);
    const group = (a << 16) | ((b ?? 0) << 8) | (c ?? 0);
    const digit = (shift: number) => alphabet.charAt((group >> shift) & 63);
    parts.push(digit(18), digit(12), b === undefined ? "=" : digit(6), c === undefined ? "=" : digit(0));
  }
  return parts.join("");
}

/** Decodes valid base64 as UTF-8 text. */
export function textOfBase64(base64: string): string {
  return new TextDecoder().decode(bytesOfBase64(base64));
}

export function bytesOfBase64(base64: string): Uint8Array {
  const bytes = new Uint8Array(Math.max(0, base64ByteLength(base64)));
  let bits = 0;
  let count = 0;
  let place = 0;
  for (let at = 0; place < bytes.length; at += 1) {
    bits = ((bits << 6) | alphabet.indexOf(base64.charAt(at))) & 0xffff;
    count += 6;
    if (count < 8) continue;
    count -= 8;
    bytes[place] = bits >> count;
    place += 1;
  }
  return bytes;
}
