import { once } from "node:events";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { brotliCompressSync, deflateSync, gzipSync } from "node:zlib";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { manifestFolder } from "./manifest-folder.ts";
import { manifestUrl } from "./manifest-url.ts";

const { signal } = new AbortController();

describe("a folder of manifests", () => {
  let folder: string;
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), "bramble-manifests-"));
  });
  afterEach(() => rm(folder, { recursive: true }));

  it("is read as editors save files, without what they keep beside them", async () => {
    const text = "kind: Pod\n---\nkind: List\n";
    await writeFile(join(folder, "a.yaml"), text);
    await writeFile(join(folder, "b.yml"), `\uFEFF${text.replaceAll("\n", "\r\n")}`);
    await writeFile(join(folder, "c.YAML"), Buffer.from(`\uFEFF${text}`, "utf16le"));
    await writeFile(join(folder, "d.json"), '{"kind": "Pod"}');
    for (const name of [".a.yaml.swp", "a.yaml~", "#a.yaml#", "4913", ".hidden.yaml", "a.yaml.bak"])
      await writeFile(join(folder, name), "kind: Wrong");
    await mkdir(join(folder, "later"));
    const documents = [{ kind: "Pod" }, { kind: "List" }];
    expect(await manifestFolder(folder).read(signal)).toEqual([
      { name: "a.yaml", documents },
      { name: "b.yml", documents },
      { name: "c.YAML", documents },
      { name: "d.json", documents: [{ kind: "Pod" }] },
    ]);
  });

  it("gives the reason for each file that cannot be read, and sees its next version", async () => {
    const source = manifestFolder(folder);
    await writeFile(join(folder, "web.yaml"), "kind: Pod\n  name: web\n");
    await writeFile(join(folder, "web.yaml.txt"), "kind: Pod\n");
    await writeFile(join(folder, "cut.yaml"), "");
    expect(await source.read(signal)).toEqual([
      { name: "cut.yaml", problem: "it is empty" },
      { name: "web.yaml", problem: expect.stringContaining("line ") },
      { name: "web.yaml.txt", problem: expect.stringContaining("rename the file") },
    ]);
    await rm(join(folder, "web.yaml.txt"));
    await rm(join(folder, "cut.yaml"));
    await writeFile(join(folder, "web.yaml"), "kind: Pod\n");
    expect(await source.read(signal)).toEqual([{ name: "web.yaml", documents: [{ kind: "Pod" }] }]);
  });

  it("must exist, unless nobody has named it", async () => {
    expect(await manifestFolder(join(folder, "none"), true).read(signal)).toEqual([]);
    await expect(manifestFolder(join(folder, "none")).read(signal)).rejects.toThrow("the folder cannot be read");
  });
});

describe("a manifest on a web server", () => {
  const requests: IncomingMessage["headers"][] = [];
  let answer: (response: ServerResponse) => void;
  const server = createServer((request, response) => {
    requests.push(request.headers);
    answer(response);
  });
  let host: string;
  beforeEach(async () => {
    requests.length = 0;
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  });
  afterEach(() => {
    server.closeAllConnections();
    server.close();
  });

  it("is fetched with the login in its address, and again only if it has changed", async () => {
    const source = manifestUrl(`http://me:s%40fe@${host}/pods.yaml`);
    expect(source.place).toBe(`http://${host}/pods.yaml`);
    answer = (response) => response.setHeader("etag", '"1"').end("kind: Pod\n");
    const manifests = [{ name: "", documents: [{ kind: "Pod" }] }];
    expect(await source.read(signal)).toEqual(manifests);
    answer = (response) => response.writeHead(304).end();
    expect(await source.read(signal)).toEqual(manifests);
    const authorization = `Basic ${Buffer.from("me:s@fe").toString("base64")}`;
    expect(requests).toMatchObject([{ authorization }, { authorization, "if-none-match": '"1"' }]);
  });

  it("is fetched through a redirect, with its login, and may be compressed", async () => {
    answer = (response) => {
      answer = (next) => next.setHeader("content-encoding", "gzip").end(gzipSync("kind: Pod\n"));
      response.writeHead(302, { location: "/other.yaml" }).end();
    };
    expect(await manifestUrl(`http://me:safe@${host}/`).read(signal)).toEqual([
      { name: "", documents: [{ kind: "Pod" }] },
    ]);
    expect(requests[1]?.authorization).toBe(`Basic ${btoa("me:safe")}`);
  });

  it("sends no login to another origin", async () => {
    await using other = createServer((request, response) => {
      requests.push(request.headers);
      response.setHeader("connection", "close").end("kind: Pod\n");
    }).listen(0, "127.0.0.1");
    await once(other, "listening");
    const location = `http://127.0.0.1:${(other.address() as AddressInfo).port}/`;
    answer = (response) => response.writeHead(302, { location }).end();
    await manifestUrl(`http://me:safe@${host}/`).read(signal);
    expect(requests.map(({ authorization }) => authorization)).toEqual([`Basic ${btoa("me:safe")}`, undefined]);
  });

  it("sends no login to an address that another origin has chosen", async () => {
    await using other = createServer((_, response) => {
      answer = (last) => last.end("kind: Pod\n");
      response.writeHead(302, { location: `http://${host}/other.yaml`, connection: "close" }).end();
    }).listen(0, "127.0.0.1");
    await once(other, "listening");
    const location = `http://127.0.0.1:${(other.address() as AddressInfo).port}/`;
    answer = (response) => response.writeHead(302, { location }).end();
    await manifestUrl(`http://me:safe@${host}/`).read(signal);
    expect(requests.map(({ authorization }) => authorization)).toEqual([`Basic ${btoa("me:safe")}`, undefined]);
  });

  it("follows a redirect in UTF-8, and none without an address", async () => {
    const location = Buffer.from("/küche").toString("latin1");
    answer = (response) => response.writeHead(302, response.req.url === "/" ? { location } : {}).end();
    const paths: unknown[] = [];
    server.once("request", () => server.once("request", ({ url }) => paths.push(url)));
    await expect(manifestUrl(`http://${host}/`).read(signal)).rejects.toThrow("the server answers 302 Found");
    expect(paths).toEqual(["/k%C3%BCche"]);
  });

  it.each([
    ["X-Gzip", gzipSync],
    ["deflate", deflateSync],
    ["br", brotliCompressSync],
  ])("may have the encoding %s", async (encoding, compress) => {
    answer = (response) => response.setHeader("content-encoding", encoding).end(compress("kind: Pod\n"));
    expect(await manifestUrl(`http://${host}/`).read(signal)).toEqual([{ name: "", documents: [{ kind: "Pod" }] }]);
  });

  it("is refused for its size without blaming the server, also if it has no end", async () => {
    answer = (response) => response.write("#".repeat(2 * 1024 * 1024));
    await expect(manifestUrl(`http://${host}/`).read(signal)).rejects.toThrow(/^the manifest is larger than 1 MB$/);
  });

  it("is refused with the server's reason", async () => {
    answer = (response) => response.writeHead(404).end();
    await expect(manifestUrl(`http://${host}/`).read(signal)).rejects.toThrow("the server answers 404 Not Found");
    answer = (response) => response.destroy();
    await expect(manifestUrl(`http://${host}/`).read(signal)).rejects.toThrow("the server does not answer (");
    answer = (response) => response.end("x".repeat(1024 * 1024 + 1));
    await expect(manifestUrl(`http://${host}/`).read(signal)).rejects.toThrow("larger than 1 MB");
  });
});
