/** A client for the gRPC health checking protocol (grpc/grpc, doc/health-checking.md). */
import { connect, constants } from "node:http2";
import type { ProbeOutcome } from "./probe-loop.ts";

const serving = 1;
/** Field 1 of both messages: the service's name as a string, and its status as a number. */
const nameField = 0x0a;
const statusField = 0x08;
const nameBytesMax = 127;

/** Runs a gRPC health check; an empty `service` means the whole server. Rejects if no gRPC server answers. */
export function askGrpcHealth(host: string, port: number, service: string, timeoutMs: number): Promise<ProbeOutcome> {
  const name = Buffer.from(service);
  if (name.length > nameBytesMax) throw new Error(`the service's name is longer than ${nameBytesMax} bytes`);
  const question = name.length === 0 ? Buffer.alloc(0) : Buffer.concat([Buffer.of(nameField, name.length), name]);
  const session = connect(`http://${host.includes(":") ? `[${host}]` : host}:${port}`);
  const signal = AbortSignal.timeout(timeoutMs);
  return new Promise<ProbeOutcome>((resolve, reject) => {
    const fail = (cause: Error) =>
      reject(new Error(`no gRPC server answers at ${host}:${port}: ${cause.message}`, { cause }));
    session.once("error", fail);
    const stream = session.request(
      {
        [constants.HTTP2_HEADER_METHOD]: "POST",
        [constants.HTTP2_HEADER_PATH]: "/grpc.health.v1.Health/Check",
        [constants.HTTP2_HEADER_CONTENT_TYPE]: "application/grpc",
        te: "trailers",
      },
      { signal },
    );
    let status: unknown;
    const chunks: Buffer[] = [];
    const noteStatus = (headers: Readonly<Record<string, unknown>>) => {
      status = headers["grpc-status"] ?? status;
    };
    // A response without a body has its status in the first headers.
    stream.once("response", noteStatus);
    stream.once("trailers", noteStatus);
    stream.on("data", (chunk: Buffer) => chunks.push(chunk));
    stream.once("error", fail);
    stream.once("end", () => resolve(parseHealthResponse(status, Buffer.concat(chunks))));
    stream.end(frameMessage(question));
  }).finally(() => session.destroy());
}

/** The uncompressed message with its length in front. */
function frameMessage(message: Buffer): Buffer {
  const head = Buffer.alloc(5);
  head.writeUInt32BE(message.length, 1);
  return Buffer.concat([head, message]);
}

function parseHealthResponse(status: unknown, answer: Buffer): ProbeOutcome {
  if (`${status}` !== "0") return { ok: false, message: `the gRPC health service answers with status ${status}` };
  const [field, value = 0] = answer.subarray(5);
  const health = field === statusField ? value : 0;
  return health === serving ? { ok: true, message: "" } : { ok: false, message: "the gRPC service is not serving" };
}
