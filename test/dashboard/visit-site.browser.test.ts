import { execFile } from "node:child_process";
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it } from "vitest";

it("the sessions' visitor asks again after an error, and after an answer that stops halfway", async () => {
  const mishaps = [
    (response: ServerResponse) => response.writeHead(503).end(),
    (response: ServerResponse) => response.write("half"),
  ];
  await using site = createServer((request, response) => {
    const mishap = request.url === "/again" ? mishaps.shift() : undefined;
    if (mishap === undefined) response.end("hello");
    else mishap(response);
  }).listen(0, "127.0.0.1");
  await once(site, "listening");
  const url = `http://site.test:${(site.address() as AddressInfo).port}/`;
  const visit = [join(import.meta.dirname, "../lab/visit-site.ts"), "/proc/self/ns/net", url, "127.0.0.1", "true"];
  const { stdout } = await promisify(execFile)(process.execPath, visit);
  expect(stdout).toContain("the same page, later: hello");
});
