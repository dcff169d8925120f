/** Runs Debian's `pebble`, a test certificate authority from Let's Encrypt that validates orders in the same way. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runCommand } from "#platform/host/run-command.ts";

export interface TestAuthorityOptions {
  /** A loopback address. */
  readonly address: string;
  /** The name server with which the authority resolves hosts. */
  readonly names: string;
  /** Keys of customers' accounts by their ids. Without any, everybody may order. */
  readonly accounts?: Readonly<Record<string, string>>;
}

export class TestAuthority implements AsyncDisposable {
  readonly directory: string;
  /** The CA certificate for verifying the authority's server. */
  readonly caBundle: string;
  readonly #process: ChildProcess;
  readonly #files: string;

  private constructor(directory: string, caBundle: string, process: ChildProcess, files: string) {
    this.directory = directory;
    this.caBundle = caBundle;
    this.#process = process;
    this.#files = files;
  }

  static async start({ address, names, accounts = {} }: TestAuthorityOptions): Promise<TestAuthority> {
    const files = await mkdtemp(join(tmpdir(), "authority-"));
    const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", join(files, "key.pem")];
    const subject = ["-subj", "/CN=authority", "-addext", `subjectAltName=IP:${address}`, "-days", "3"];
    const caBundle = await runCommand(["openssl", "req", "-x509", ...key, ...subject]);
    await writeFile(join(files, "cert.pem"), caBundle);
    const pebble = {
      listenAddress: `${address}:14000`,
      managementListenAddress: `${address}:15000`,
      certificate: join(files, "cert.pem"),
      privateKey: join(files, "key.pem"),
      httpPort: 80,
      tlsPort: 443,
      externalAccountBindingRequired: Object.keys(accounts).length > 0,
      externalAccountMACKeys: accounts,
    };
    await writeFile(join(files, "config.json"), JSON.stringify({ pebble }));
    const started = spawn("pebble", ["-config", join(files, "config.json"), "-dnsserver", names], {
      stdio: ["ignore", "pipe", "inherit"],
      env: { ...process.env, PEBBLE_VA_NOSLEEP: "1" },
    });
    let said = "";
    started.stdout.setEncoding("utf8");
    while (!said.includes("ACME directory available")) said += String((await once(started.stdout, "data"))[0]);
    started.stdout.resume();
    return new TestAuthority(`https://${address}:14000/dir`, caBundle, started, files);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#process.kill();
    await once(this.#process, "exit");
    await rm(this.#files, { recursive: true });
  }
}
