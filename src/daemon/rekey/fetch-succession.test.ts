import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { fetchSuccession } from "./fetch-succession.ts";

it("reports how long it has waited for a silent server", async () => {
  const server = createServer((socket) => socket.on("error", () => {}).resume());
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  await expect(fetchSuccession(`127.0.0.1:${port}`, { timeoutMs: 100 })).rejects.toThrow("no answer within 0.1 s");
});
