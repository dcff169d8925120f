/** Debian's docker-registry, with a password and a certificate of its own CA, for tests that pull images. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { request as httpRequest } from "node:http";
import { request as httpsRequest } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { type RunCommand, runCommand, runCommandWithPrefix, runLongCommand } from "#platform/host/run-command.ts";
import type { MadeImage } from "#test/support/capabilities/images/board/made-image.ts";
import { freePort } from "./free-ports.ts";

const startMsMax = 30_000;
const username = "farm";
export const registryPassword = "s3cret";
/** Of that password. Made with crypt(3). */
const passwordHash = "$2b$05$abcdefghijklmnopqrstuuLK7U1u6pVRmL7L1BBM2aS35PSZnDXlK";

export interface DockerRegistry {
  /** `127.0.0.1:41234` */
  readonly host: string;
  /** The certificate of the CA that engines must trust, except on the loopback interface. */
  readonly caPath: string;
  /** Copies an image from the engine at `socketPath` into the registry. `name` is without the host: `farm/tool:1`. Resolves with its digest there. */
  push(socketPath: string, image: string, name: string): Promise<string>;
  /** The same without an engine. */
  upload(image: Pick<MadeImage, "root" | "blobs">, name: string): Promise<void>;
  stop(): Promise<void>;
}

interface RegistryPlace {
  readonly address: string;
  readonly port: number;
  /** The command line that enters a lab's board; empty for this machine. */
  readonly prefix: readonly string[];
  /** Without TLS and without a password. */
  readonly isOpen?: boolean;
  readonly needsNoPassword?: boolean;
  /** It keeps its files and its log in this directory, and outlives this process. */
  readonly lastsIn?: string;
  /** A name for which its certificate is also valid. */
  readonly dnsName?: string;
}

/** On the loopback interface, unless `place` is given. */
export async function startDockerRegistry(given?: RegistryPlace): Promise<DockerRegistry> {
  const directory = given?.lastsIn ?? mkdtempSync(join(tmpdir(), "docker-registry-"));
  const {
    address,
    port,
    prefix,
    isOpen = false,
  } = given ?? { address: "127.0.0.1", port: await freePort(), prefix: [] };
  const host = `${address}:${port}`;
  const place = (name: string) => join(directory, name);
  await makeCertificate(place, address, given?.dnsName);
  writeFileSync(place("htpasswd"), `${username}:${passwordHash}\n`);
  const needsPassword = !isOpen && given?.needsNoPassword !== true;
  const configuration = {
    version: 0.1,
    log: { level: "error" },
    storage: { filesystem: { rootdirectory: place("data") } },
    http: { addr: host, ...(!isOpen && { tls: { certificate: place("server.crt"), key: place("server.key") } }) },
    ...(needsPassword && { auth: { htpasswd: { realm: "farm", path: place("htpasswd") } } }),
  };
  const origin = `${isOpen ? "http" : "https"}://${host}`;
  // JSON is YAML.
  writeFileSync(place("config.yml"), JSON.stringify(configuration));
  const [program = "", ...args] = [...prefix, "docker-registry", "serve", place("config.yml")];
  const child =
    given?.lastsIn === undefined ? spawn(program, args, { stdio: "ignore" }) : spawnLasting(program, args, directory);
  const ended = once(child, "exit").catch(() => {});
  await answers(origin, runCommandWithPrefix(...prefix), () => child.exitCode !== null);

  mkdirSync(place("client"));
  const auth = Buffer.from(`${username}:${registryPassword}`).toString("base64");
  writeFileSync(place("client/config.json"), JSON.stringify({ auths: { [host]: { auth } } }));
  return {
    host,
    caPath: place("ca.crt"),
    async push(socketPath, image, name) {
      const docker = ["docker", "--config", place("client"), "--host", `unix://${socketPath}`] as const;
      const target = `${host}/${name}`;
      await runCommand([...docker, "tag", image, target]);
      const printed = await runLongCommand([...docker, "push", target]);
      await runCommand([...docker, "rmi", target]);
      return printed.match(/sha256:[0-9a-f]{64}/g)?.at(-1) ?? "";
    },
    async upload({ root, blobs }, name) {
      const [repository, tag] = name.split(":");
      const send = (method: string, path: string, type = "application/octet-stream", body?: Buffer) =>
        new Promise<string>((resolve, reject) => {
          const headers = { authorization: `Basic ${auth}`, "content-type": type };
          const options = { method, headers, ca: readFileSync(place("ca.crt")) };
          const sent = (isOpen ? httpRequest : httpsRequest)(new URL(path, origin), options, (answer) => {
            const { statusCode = 0, headers } = answer.resume();
            if (statusCode < 300) resolve(headers.location ?? "");
            else reject(new Error(`${method} ${path} is answered with ${statusCode}`));
          });
          sent.on("error", reject).end(body);
        });
      for (const [digest, { bytes, mediaType }] of blobs) {
        if (/manifest|index/.test(mediaType))
          await send("PUT", `/v2/${repository}/manifests/${digest === root.digest ? tag : digest}`, mediaType, bytes);
        else
          await send(
            "PUT",
            `${await send("POST", `/v2/${repository}/blobs/uploads/`)}&digest=${digest}`,
            undefined,
            bytes,
          );
      }
    },
    async stop() {
      child.kill("SIGTERM");
      await ended;
      rmSync(directory, { recursive: true });
    },
  };
}

function spawnLasting(program: string, args: readonly string[], directory: string): ChildProcess {
  mkdirSync(join(directory, "log"));
  const log = openSync(join(directory, "log/registry.log"), "a");
  const child = spawn(program, args, { detached: true, stdio: ["ignore", log, log] });
  closeSync(log);
  child.unref();
  return child;
}

async function makeCertificate(place: (name: string) => string, address: string, dnsName?: string): Promise<void> {
  const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"] as const;
  const ca = ["-keyout", place("ca.key"), "-out", place("ca.crt"), "-subj", "/CN=farm CA"] as const;
  await runCommand(["openssl", "req", "-x509", "-days", "30", ...key, ...ca]);
  const request = ["-keyout", place("server.key"), "-out", place("server.csr"), "-subj", `/CN=${address}`] as const;
  await runCommand(["openssl", "req", ...key, ...request]);
  writeFileSync(place("names"), `subjectAltName=IP:${address}${dnsName === undefined ? "" : `,DNS:${dnsName}`}\n`);
  const signer = ["-CA", place("ca.crt"), "-CAkey", place("ca.key"), "-CAcreateserial", "-days", "30"] as const;
  const signed = ["-in", place("server.csr"), "-out", place("server.crt"), "-extfile", place("names")] as const;
  await runCommand(["openssl", "x509", "-req", ...signer, ...signed]);
}

async function answers(origin: string, run: RunCommand, hasEnded: () => boolean): Promise<void> {
  const deadlineMs = performance.now() + startMsMax;
  const ask = ["curl", "--silent", "--insecure", "--output", "/dev/null", `${origin}/v2/`] as const;
  while (
    !(await run(ask).then(
      () => true,
      () => false,
    ))
  ) {
    if (hasEnded() || performance.now() > deadlineMs)
      throw new Error("docker-registry does not answer: is it installed?");
    await pause(100);
  }
}
