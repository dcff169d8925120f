/** Converts responses to YAML. That is slow, so long responses stay JSON, which is also valid YAML. */
import { type Piece, WrittenJson } from "./written-json.ts";

const yamlBytesMax = 64 * 1024;

export async function yamlOfJson(json: Uint8Array): Promise<Uint8Array> {
  if (json.length > yamlBytesMax) return json;
  const { yamlText } = await import("#api-machinery/yaml/yaml-text.ts");
  return Buffer.from(yamlText(JSON.parse(Buffer.from(json).toString())));
}

/** Converts a streamed JSON response to YAML if it is short; a long one passes through unchanged. */
export function streamAsYaml({ pieces }: WrittenJson): WrittenJson {
  return new WrittenJson(yamlPieces(pieces));
}

async function* yamlPieces(pieces: AsyncIterable<Piece>): AsyncGenerator<Piece, void, undefined> {
  const held: Piece[] = [];
  let length = 0;
  for await (const piece of pieces) {
    held.push(piece);
    length += piece.bytes.length;
    if (length > yamlBytesMax) yield* held.splice(0);
  }
  if (held.length > 0) yield { bytes: await yamlOfJson(Buffer.concat(held.map(({ bytes }) => bytes))), isLast: true };
}
