/** Bodies in `application/vnd.kubernetes.protobuf`: four bytes of magic, then an envelope that names what is in it. */
import { findBodySchema } from "#api/body-kinds.ts";
import { decodeMessage, hasMessage } from "./decode-message.ts";
import { bytesOf, MalformedProtobufError, utf8Text, wireFields } from "./wire-reader.ts";

export const protobufContentType = "application/vnd.kubernetes.protobuf";

const magic = [0x6b, 0x38, 0x73, 0x00];

/** Decodes the body to the object's JSON form. Throws `MalformedProtobufError`. */
export function decodeKubernetesProtobuf(body: Uint8Array): Record<string, unknown> {
  if (magic.some((byte, at) => body[at] !== byte)) throw new MalformedProtobufError("it does not begin with k8s");
  let apiVersion = "";
  let kind = "";
  let raw: Uint8Array = new Uint8Array();
  for (const field of wireFields(body.subarray(magic.length))) {
    if (field.number === 1) [apiVersion = "", kind = ""] = readStringFields(bytesOf(field), [1, 2]);
    else if (field.number === 2) raw = bytesOf(field);
    else if (field.number === 3 && bytesOf(field).length > 0)
      throw new MalformedProtobufError("its object has a content encoding, which is not supported");
  }
  const schema = findBodySchema(apiVersion, kind);
  if (schema === undefined || !hasMessage(schema)) {
    throw new MalformedProtobufError(`no kind "${kind}" is registered for version "${apiVersion}"`);
  }
  return { ...decodeMessage(schema, raw), apiVersion, kind };
}

/** Reads the string fields with these numbers. If a field repeats, the last one wins. */
function readStringFields(message: Uint8Array, numbers: readonly number[]): string[] {
  const texts = new Map(Array.from(wireFields(message), (field) => [field.number, utf8Text(bytesOf(field))]));
  return numbers.map((number) => texts.get(number) ?? "");
}
