/** Checks the data of a public SSH key. sshd ignores a key that was cut off in pasting, and says nothing. */
import { isBase64 } from "#api/meta/base64.ts";

const lengthBytes = 4;

/** Whether the line's data is its type and at least one further string, each behind its length (RFC 4253 §6.6). */
export function hasWholeKeyData(line: string): boolean {
  const [type, data = ""] = line.split(" ");
  const [first, ...others] = (isBase64(data) && splitStrings(Uint8Array.fromBase64(data))) || [];
  return first !== undefined && others.length > 0 && new TextDecoder().decode(first) === type;
}

/** Undefined if the bytes end within a string. */
function splitStrings(bytes: Uint8Array): Uint8Array[] | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const strings: Uint8Array[] = [];
  let at = 0;
  while (at + lengthBytes <= bytes.length) {
    const start = at + lengthBytes;
    at = start + view.getUint32(at);
    strings.push(bytes.subarray(start, at));
  }
  return at === bytes.length ? strings : undefined;
}
