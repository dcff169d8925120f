import { createServer, type RequestListener } from "node:http";
import { expect, it, onTestFinished } from "vitest";
import { collectBytes } from "#capabilities/images/board/bytes.ts";
import { chooseEngineProxy } from "#capabilities/images/linux/engine-network.ts";
import { listen } from "#test/support/capabilities/images/board/test-registry.ts";
import { sendHttpRequest, streamBody } from "./http-exchange.ts";
import { readSocket } from "./read-socket.ts";

async function fetchFrom(answer: RequestListener, isBoard: boolean): Promise<Buffer> {
  const server = createServer(answer);
  onTestFinished(() => server.close().closeAllConnections());
  const options = { who: "shed", stallMs: 300, signal: new AbortController().signal };
  const url = new URL(`http://${await listen(server)}`);
  if (isBoard)
    return collectBytes(readSocket({ host: url.hostname, port: Number(url.port) }, "GET / HTTP/1.0\r\n\r\n", options));
  return collectBytes(streamBody(await sendHttpRequest(url, options), options));
}

const trickle: RequestListener = (_, response) => {
  const drops = setInterval(() => response.write("."), 20);
  response.once("close", () => clearInterval(drops));
};

it.each<[string, RequestListener]>([
  ["never answers", () => {}],
  ["stops in between", (_, response) => response.write(Buffer.alloc(5_000))],
  ["sends a byte now and then", trickle],
])("the other side has stalled if it %s", async (_, answer) => {
  for (const isBoard of [false, true])
    await expect(fetchFrom(answer, isBoard)).rejects.toMatchObject({
      failure: "unreachable",
      message: "shed: timed out",
    });
});

it.each([
  ["https://ghcr.io", "http://proxy:3128"],
  ["https://registry.home:5000", undefined],
  ["https://nothome", "http://proxy:3128"],
  ["https://10.1.2.3", undefined],
  ["https://quay.io:8443", undefined],
  ["https://quay.io", "http://proxy:3128"],
  ["https://127.0.0.1:5000", undefined],
  ["http://ghcr.io", undefined],
])("the engine's proxy for %s is %s", (url, proxy) => {
  const proxies = { http: "", https: "proxy:3128", exceptions: "*.HOME, 10.0.0.0/8,quay.io:8443" };
  expect(chooseEngineProxy({ proxies }, new URL(url))).toBe(proxy);
});

it("a SOCKS proxy is left to the engine", () => {
  const proxies = { http: "", https: "socks5://proxy:1080", exceptions: "" };
  expect(() => chooseEngineProxy({ proxies }, new URL("https://ghcr.io"))).toThrow("only the engine");
});
