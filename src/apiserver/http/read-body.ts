/** Reads a request's body within a size limit, and parses it by content type. */
import type { IncomingMessage } from "node:http";
import { ApiError } from "#api/api-error.ts";
import type { ApiRequest } from "#api/exchange.ts";
import { decodeKubernetesProtobuf, protobufContentType } from "#api-machinery/protobuf/decode-envelope.ts";
import { MalformedProtobufError } from "#api-machinery/protobuf/wire-reader.ts";
import { textOfBytes, UnreadableTextError } from "#lib/text-of-bytes.ts";
import { parseMediaType } from "./accept.ts";
import { MalformedTextError, parseJsonBody, patchValuesMax } from "./json-text.ts";
import { largeBytesMin } from "./request-limits.ts";
import { parseYamlText } from "./yaml-text.ts";

const malformed = [MalformedTextError, MalformedProtobufError, UnreadableTextError];
const supportedTypes = ["application/json", "application/yaml", protobufContentType];

/** The parts of an `ApiRequest` that come from the body. */
export type Submission = Pick<ApiRequest, "body" | "duplicateFields">;

/** The parsed body, undefined for an empty one. Throws `ApiError`: 400, 413 or 415. */
export async function readBody(request: IncomingMessage, bytesMax: number): Promise<unknown> {
  return (await parseRequestBody(request, await readBytes(request, bytesMax))).body;
}

/** Parses a body, and reports its duplicate fields. Throws `ApiError`: 400 or 415. */
export async function parseRequestBody(request: IncomingMessage, bytes: Buffer): Promise<Submission> {
  if (bytes.length === 0) return {};
  const coding = request.headers["content-encoding"] ?? "identity";
  if (coding !== "identity") throw ApiError.unsupportedMediaType(`content coding ${coding}`, supportedTypes);
  const { type } = parseMediaType(request.headers["content-type"] ?? "");
  try {
    if (type === protobufContentType) return { body: decodeKubernetesProtobuf(bytes) };
    return await parseText(type, textOfBytes(bytes));
  } catch (thrown) {
    if (malformed.some((kind) => thrown instanceof kind) && thrown instanceof Error)
      throw ApiError.badRequest(`the body is malformed: ${thrown.message}`);
    throw thrown;
  }
}

/** Reads the body, stopping at `bytesMax`. Throws `ApiError` (413) if it is larger, or the request's own error. */
export async function readBytes(request: IncomingMessage, bytesMax: number): Promise<Buffer> {
  const declaredBytes = Number(request.headers["content-length"] ?? 0);
  if (declaredBytes > bytesMax) throw ApiError.tooLarge(bytesMax);
  // A large body is copied into one buffer as it arrives, so that its chunks are freed at once.
  const whole = declaredBytes >= largeBytesMin ? Buffer.allocUnsafeSlow(declaredBytes) : undefined;
  const chunks: Buffer[] = [];
  let length = 0;
  await new Promise<void>((resolve, reject) => {
    const take = (chunk: Buffer) => {
      if (whole === undefined) chunks.push(chunk);
      else chunk.copy(whole, length);
      length += chunk.length;
      if (length <= bytesMax) return;
      request.off("data", take).pause();
      reject(ApiError.tooLarge(bytesMax));
    };
    if (request.destroyed) reject(new Error("the client is gone"));
    request.on("data", take).on("end", resolve).on("error", reject);
  });
  const [first] = chunks;
  if (whole !== undefined) return whole.subarray(0, length);
  return first !== undefined && first.length === length ? first : Buffer.concat(chunks, length);
}

function parseText(type: string, text: string): Submission | Promise<Submission> {
  if (isYaml(type)) return startsObject(text) ? parseJsonOrYaml(text) : parseYamlText(text);
  // Without a content type, guess: kubectl sends JSON that way, and people may send YAML.
  if (type === "") return /^\s*[[{]/u.test(text) ? parseJsonBody(text) : parseYamlText(text);
  if (type === "application/json-patch+json") return parseJsonBody(text, patchValuesMax);
  if (type === "application/json" || type.endsWith("+json")) return parseJsonBody(text);
  throw ApiError.unsupportedMediaType(type, supportedTypes);
}

function startsObject(text: string): boolean {
  return /^\s*\{/u.test(text);
}

/** A body declared as YAML is usually JSON, which is far cheaper to parse; errors are reported as YAML's. */
async function parseJsonOrYaml(text: string): Promise<Submission> {
  try {
    const submission = parseJsonBody(text);
    if (submission.duplicateFields.length === 0) return submission;
  } catch (thrown) {
    if (!(thrown instanceof MalformedTextError)) throw thrown;
  }
  return parseYamlText(text);
}

function isYaml(type: string): boolean {
  return /^(?:application|text)\/(?:x-)?yaml$|\+yaml$/u.test(type);
}
