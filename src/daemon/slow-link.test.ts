/** The program reaches a name with several addresses, of which only the first works, and that one slowly. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rootCertificates } from "node:tls";
import { expect, it, onTestFinished } from "vitest";
import { toConnectionError } from "#platform/host/network/connect-options.ts";

/** A name server within the program. It says that it was asked, and answers when the test says so. */
const nameServer = `
  import dns from "node:dns";
  dns.lookup = (_name, _options, answer) => {
    process.once("message", () => answer(null, ["127.0.0.1", "127.0.0.2"].map((address) => ({ address, family: 4 }))));
    process.send("asked");
  };`;

/** Blocks this process, so that its server accepts nothing, until a connection to the port has sent its first packet in vain. */
function blockUntilPacketDropped(port: number): void {
  const synSent = ` 0100007F:${port.toString(16).toUpperCase().padStart(4, "0")} 02 `;
  for (let looks = 0; !readFileSync("/proc/net/tcp", "utf8").includes(synSent); looks += 1) {
    if (looks === 2_000) throw new Error("the program did not try to connect");
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
  }
}

it("waits for a server that takes a second to accept the connection", async () => {
  const directory = mkdtempSync(join(tmpdir(), "bramble-slow-link-"));
  const greeted = Promise.withResolvers<string>();
  const server = createServer((socket) => socket.on("error", () => {}).once("data", () => greeted.resolve("reached")));
  await once(server.listen({ host: "127.0.0.1", port: 0, backlog: 1 }), "listening");
  const { port } = server.address() as AddressInfo;
  const kubeconfig = join(directory, "kubeconfig");
  writeFileSync(
    kubeconfig,
    JSON.stringify({
      "current-context": "far",
      contexts: [{ name: "far", context: { cluster: "far", user: "far" } }],
      clusters: [
        {
          name: "far",
          cluster: {
            server: `https://far.test:${port}`,
            "certificate-authority-data": btoa(rootCertificates[0] ?? ""),
          },
        },
      ],
      users: [{ name: "far", user: { token: "none" } }],
    }),
  );
  const main = join(import.meta.dirname, "main.ts");
  const preload = `data:text/javascript,${encodeURIComponent(nameServer)}`;
  const program = spawn(process.execPath, ["--import", preload, main, "get", "nodes", "--kubeconfig", kubeconfig], {
    stdio: ["ignore", "ignore", "inherit", "ipc"],
  });
  onTestFinished(() => {
    program.kill();
    server.close();
    rmSync(directory, { recursive: true });
  });
  const ended = once(program, "exit").then(() => "gave up");
  expect(await Promise.race([once(program, "message").then(([text]) => text), ended])).toBe("asked");

  // While the server's queue is full, the kernel drops the first packet. The next one comes after a second.
  const fillers = [1, 2].map(() => connect(port, "127.0.0.1").on("error", () => {}));
  await new Promise((resolve) => process.nextTick(resolve));
  program.send("answer");
  blockUntilPacketDropped(port);
  expect(await Promise.race([greeted.promise, ended])).toBe("reached");
  for (const filler of fillers) filler.destroy();
});

it("names the cause when all addresses of a name fail", () => {
  const errors = ["ENETUNREACH", "ETIMEDOUT"].map((code) => Object.assign(new Error(code), { code }));
  const { message } = toConnectionError({ url: "https://far.test/alerts" }, new AggregateError(errors));
  expect(message).toBe("far.test: it does not answer in time");
});
