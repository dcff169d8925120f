/** Base64 (RFC 4648 §4) as the API has it in Secrets and ConfigMaps. */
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
  return new TextEncoder().encode(text).toBase64();
}

/** Decodes base64 as UTF-8 text. Anything else gives no text, because admission sees a Secret before it is validated. */
export function textOfBase64(base64: string): string {
  return isBase64(base64) ? new TextDecoder().decode(Uint8Array.fromBase64(base64)) : "";
}
