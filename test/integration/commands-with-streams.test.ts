/** The real program with ports, files, pipes and an editor, against an API server whose pods are local processes. */
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import {
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import tarStream from "tar-stream";
import { afterAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { copyFiles } from "#platform/host/clients/copy-files.ts";
import { unpackToPath } from "#platform/host/clients/path-archive.ts";
import { finished } from "#test/support/apiserver/streams/run-kubectl.ts";
import { StreamFleet } from "#test/support/apiserver/streams/stream-fleet.ts";
import { brambleCommand } from "#test/support/cli/bramble-command.ts";

// Each start of the program from its sources takes seconds of processor time.
vi.setConfig({ testTimeout: 60_000 });

const fleet = await StreamFleet.open();
afterAll(() => fleet.close());
const home = fleet.directory;
const main = join(import.meta.dirname, "../../src/daemon/main.ts");
const large = randomBytes(3 * 1024 * 1024);

/** Starts `bramble` with the rest of a shell's line. */
function start(line: string, env: Record<string, string> = { KUBECONFIG: fleet.kubeconfig }) {
  const { PATH = "", NODE_COMPILE_CACHE = "" } = process.env;
  const script = `exec "$0" "$1" ${line}`;
  const child = spawn("bash", ["-o", "pipefail", "-c", script, process.execPath, main], {
    env: { PATH, NODE_COMPILE_CACHE, HOME: home, ...env },
  });
  onTestFinished(() => void child.kill());
  return child;
}

it("forwards a Service's port in both directions, and outlives a failed connection", async () => {
  // This server answers only after the client has closed its direction.
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    const chunks: Buffer[] = [];
    socket.on("data", (chunk: Buffer) => chunks.push(chunk)).on("end", () => socket.end(Buffer.concat(chunks)));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const ports = [{ name: "http", containerPort: (server.address() as AddressInfo).port }];
  const spec = { containers: [{ name: "main", image: "busybox", ports }] };
  await fleet.addPod("shop", ["main"], { metadata: { labels: { app: "shop" } }, spec });
  await fleet.https.fleet.send("POST", "/api/v1/namespaces/default/services", {
    metadata: { name: "shop" },
    spec: { selector: { app: "shop" }, ports: [{ port: 80, targetPort: "http" }] },
  });
  const child = start("port-forward service/shop :80");
  const [line] = await once(createInterface(child.stdout), "line");
  const [, port] = /^Forwarding from 127\.0\.0\.1:(\d+) -> \d+$/.exec(line) ?? [];
  const exchange = (bytes: Buffer) => buffer(connect(Number(port), "127.0.0.1").end(bytes)).catch(() => Buffer.of());
  expect((await exchange(large)).equals(large)).toBe(true);

  await once(server.close(), "close");
  const [[message]] = await Promise.all([once(child.stderr, "data"), exchange(Buffer.of(1))]);
  expect(String(message)).toContain("error forwarding port");

  await fleet.https.fleet.send("DELETE", "/api/v1/namespaces/default/pods/shop?gracePeriodSeconds=0");
  const [[code]] = await Promise.all([once(child, "exit"), exchange(Buffer.of(1))]);
  expect(code).toBe(1);
});

describe("bramble cp", () => {
  const copy = (...words: string[]) =>
    brambleCommand(["cp", "--kubeconfig", fleet.kubeconfig, ...words], { actions: { copyFiles } });

  it("copies a folder to a pod and back, without its symbolic links on the way back", async () => {
    mkdirSync(join(home, "site/deep"), { recursive: true });
    mkdirSync(join(home, "pod"));
    writeFileSync(join(home, "site/deep/-a b"), large, { mode: 0o755 });
    symlinkSync("deep", join(home, "site/link"));
    expect(await copy(join(home, "site"), `web:${home}/pod`)).toEqual({ code: 0, out: "", err: "" });
    const { code, err } = await copy(`default/web:${home}/pod/site`, join(home, "back"));
    expect([code, err]).toEqual([0, expect.stringContaining("site/link is skipped")]);
    expect(readFileSync(join(home, "back/deep/-a b")).equals(large)).toBe(true);
    expect(statSync(join(home, "back/deep/-a b")).mode & 0o100).not.toBe(0);
  });

  it("copies a file under a new name, or into a folder", async () => {
    writeFileSync(join(home, "note"), "hello");
    mkdirSync(join(home, "notes"));
    await copy(join(home, "note"), `web:${home}/renamed`);
    await copy(`web:${home}/renamed`, join(home, "notes"));
    expect(readFileSync(join(home, "notes/renamed"), "utf8")).toBe("hello");
  });

  it("follows a local link that is named, and refuses one in the pod", async () => {
    writeFileSync(join(home, "target"), "hello");
    symlinkSync("target", join(home, "shortcut"));
    await copy(join(home, "shortcut"), `web:${home}/pod-side`);
    expect(lstatSync(join(home, "pod-side")).isFile()).toBe(true);
    const refused = await copy(`web:${home}/shortcut`, join(home, "nothing"));
    expect(refused).toMatchObject({ code: 1, err: expect.stringContaining("is a link: copy its target, target") });
  });

  it.each([
    [`web:${home}/missing`, join(home, "a"), "No such file"],
    [fleet.kubeconfig, `web:${home}/missing/a`, "No such file"],
    [`web:${fleet.kubeconfig}`, join(fleet.kubeconfig, "a"), "is incomplete"],
    [join(home, "missing"), "web:a", "cannot be read"],
    ["a", "b", "give one local path and one in a pod"],
  ])("fails from %s to %s", async (from, to, message) => {
    expect(await copy(from, to)).toMatchObject({ code: 1, err: expect.stringContaining(message) });
  });

  it.each(["site/../escaped", "escaped"])("refuses the entry %s of a container's archive", async (name) => {
    const archive = tarStream.pack();
    archive.entry({ name }, "text");
    archive.finalize();
    await expect(unpackToPath(Readable.from(archive), "site", join(home, "safe"), () => {})).rejects.toThrow("outside");
    expect(existsSync(join(home, "escaped"))).toBe(false);
  });
});

it.each(["logs -f web", "exec web -- yes"])("ends `%s` without an error when its reader has gone", async (line) => {
  writeFileSync(join(home, "log"), "y\n".repeat(1_000_000));
  fleet.board.logs.set("main", join(home, "log"));
  const { code, stdout, stderr } = await finished(start(`${line} | head -1`));
  expect([code, stdout.toString(), stderr]).toEqual([0, "y\n", ""]);
});

it("fails if its output cannot be written", async () => {
  const { code, stderr } = await finished(start("version > /dev/full"));
  expect([code, stderr]).toEqual([1, expect.stringContaining("the output could not be written")]);
});

it("edits with the user's editor, and finds the kubeconfig in the user's home", async () => {
  mkdirSync(join(home, ".kube"));
  copyFileSync(fleet.kubeconfig, join(home, ".kube/config"));
  const { stdout, stderr } = await finished(start("edit pod/web", { EDITOR: "sed -i s/busybox/alpine/" }));
  expect([stdout.toString(), stderr]).toEqual(["pod/web edited\n", ""]);
});
