import { createServer, type Http2Server, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { afterEach, beforeEach, expect, it } from "vitest";
import { askGrpcHealth } from "./grpc-health.ts";

let server: Http2Server;
let asked: string[];
/** What a health service says of a service, by its name: a status, or a number of gRPC's own. */
const health: Readonly<Record<string, number>> = { "": 1, "farm.Pump": 1, "farm.Gate": 2 };
const notFound = "5";

function answer(stream: ServerHttp2Stream, path: string, question: Buffer): void {
  const name = question.subarray(7).toString();
  asked.push(`${path} ${name}`);
  const status = health[name];
  stream.respond({ ":status": 200, "content-type": "application/grpc" }, { waitForTrailers: true });
  stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": status === undefined ? notFound : "0" }));
  stream.end(status === undefined ? undefined : Buffer.of(0, 0, 0, 0, 2, 8, status));
}

beforeEach(async () => {
  asked = [];
  server = createServer();
  server.on("stream", async (stream, headers) => {
    const chunks: Buffer[] = [];
    for await (const chunk of stream) chunks.push(chunk);
    answer(stream as ServerHttp2Stream, `${headers[":path"]}`, Buffer.concat(chunks));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
});
afterEach(() => new Promise((resolve) => server.close(resolve)));

it.each([
  ["", true],
  ["farm.Pump", true],
  ["farm.Gate", false],
  ["farm.Unknown", false],
])("asks how the service %j is", async (service, ok) => {
  const { port } = server.address() as AddressInfo;
  expect(await askGrpcHealth("127.0.0.1", port, service, 5_000)).toMatchObject({ ok });
  expect(asked).toEqual([`/grpc.health.v1.Health/Check ${service}`]);
});

it("fails where nobody listens", async () => {
  await expect(askGrpcHealth("127.0.0.1", 1, "", 5_000)).rejects.toThrow(
    /^no gRPC server answers at 127\.0\.0\.1:1: .*ECONNREFUSED/,
  );
});
