/** Runs `lego` for one order, with the fleet's account key. Its releases 4 and 5 differ in their options and files. */
import { mkdir, mkdtempDisposable, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { finishProcess, startProcess } from "#platform/host/child-process.ts";
import { proxyEnvironment } from "#platform/host/proxy-environment.ts";
import { searchPath } from "#platform/host/run-command.ts";
import type { CertificateOrder, IssuedCertificate } from "../leader/certificates/certificate-authority.ts";
import { toOrderError } from "./order-failure.ts";

const timeoutMs = 5 * 60_000;
const outputLengthMax = 100_000;
const unknownAccount = "acme:error:accountDoesNotExist";

interface LegoResult {
  readonly isDone: boolean;
  readonly output: string;
}

interface Lego {
  /** The directory for this order's files. */
  readonly place: string;
  run(args: readonly string[], input?: string): Promise<LegoResult>;
}

/** Orders a certificate with lego, or throws `OrderError`. Private keys are written to `runDirectory`. */
export async function orderWithLego(
  runDirectory: string,
  order: CertificateOrder,
  signal: AbortSignal,
): Promise<IssuedCertificate> {
  const { directory, caBundle, externalAccount: customer } = order.issuer;
  await mkdir(runDirectory, { recursive: true, mode: 0o700 });
  await using temporary = await mkdtempDisposable(join(runDirectory, "order-"));
  const place = temporary.path;
  const trusted = join(place, "authority.pem");
  if (caBundle !== undefined) await writeFile(trusted, caBundle);
  await mkdir(join(place, "web"));
  const settings = {
    ...(caBundle !== undefined && { LEGO_CA_CERTIFICATES: trusted }),
    // Other users of the board can read a command line, but not the environment.
    ...(customer !== undefined && { LEGO_EAB_KID: customer.keyId, LEGO_EAB_HMAC: customer.hmacKey }),
  };
  const lego = createLegoRunner(place, settings, signal);
  const { output: help } = await lego.run(["--help"]);
  // Detect lego 5 by its command `accounts`, because Debian's builds report their version as "dev".
  const isRelease5 = /^\s+accounts\s/m.test(help);
  const { isDone, output } = await (isRelease5 ? runRelease5(lego, order) : runRelease4(lego, order, help));
  if (!isDone) throw toOrderError(output, directory, order.hosts);
  const issued = join(place, "certificates");
  const names = await readdir(issued);
  const read = (ending: RegExp) => readFile(join(issued, names.find((name) => ending.test(name)) ?? ""), "utf8");
  return { certificate: await read(/(?<!\.issuer)\.crt$/), key: await read(/\.key$/) };
}

function createLegoRunner(place: string, settings: NodeJS.ProcessEnv, signal: AbortSignal): Lego {
  const env = { ...proxyEnvironment(), PATH: searchPath(), LC_ALL: "C", LEGO_LOG_FORMAT: "text", ...settings };
  return {
    place,
    async run(args, input) {
      const lego = startProcess(["lego", ...args], {
        env,
        cwd: "/",
        timeoutMs,
        signal,
        stopSignal: "SIGTERM",
        stderrMax: outputLengthMax,
        keepsStderrEnd: true,
      });
      const { status, error, output, stderr } = await finishProcess(lego, input);
      signal.throwIfAborted();
      if (error !== undefined) throw error;
      return { isDone: status === 0, output: `${output}${stderr}`.slice(-outputLengthMax) };
    },
  };
}

/**
 * Runs the order with lego 4. Before 4.14, it takes a customer's key only on its command line. So that key is given only
 * if the account is not registered yet. With an `account.json`, lego looks the account up instead of registering it.
 */
async function runRelease4({ place, run }: Lego, order: CertificateOrder, help: string): Promise<LegoResult> {
  const { email, externalAccount: customer } = order.issuer;
  const account = accountDirectory(place, order);
  await writeAccountKey(join(account, "keys"), order);
  const runOrder = (...binding: string[]) =>
    run([...accountOptions(place, order), ...binding, ...orderOptions(place, order), "run"]);
  if (customer === undefined) return runOrder();
  if (help.includes("LEGO_EAB_HMAC")) return runOrder("--eab");

  const accountFile = join(account, "account.json");
  await writeFile(accountFile, JSON.stringify({ email }));
  const first = await runOrder("--eab");
  if (first.isDone || !first.output.includes(unknownAccount)) return first;
  await rm(accountFile);
  return runOrder("--eab", "--kid", customer.keyId, "--hmac", customer.hmacKey);
}

/**
 * Runs the order with lego 5, which replaces a key without an `account.json`, and registers only keys that it
 * generated. So a new account is registered with a generated key, which is then changed to the fleet's key.
 */
async function runRelease5({ place, run }: Lego, order: CertificateOrder): Promise<LegoResult> {
  const { directory: server, email, externalAccount: customer } = order.issuer;
  const account = accountDirectory(place, order);
  const keyFile = await writeAccountKey(account, order);
  await writeFile(join(account, "account.json"), JSON.stringify({ id: email, email, server }));
  const runOrder = () => run(["run", ...accountOptions(place, order), ...orderOptions(place, order)]);
  const first = await runOrder();
  if (first.isDone || !first.output.includes(unknownAccount)) return first;

  const newAccount = accountOptions(join(place, "new"), order);
  const binding = customer === undefined ? [] : ["--eab"];
  const registered = await run(["accounts", "register", ...newAccount, ...binding, "--accept-tos"]);
  if (!registered.isDone) return registered;
  const exchanged = await run(["accounts", "keyrollover", ...newAccount, "--private-key", keyFile], "Y\n");
  return exchanged.isDone ? runOrder() : exchanged;
}

function accountDirectory(place: string, { issuer: { directory, email } }: CertificateOrder): string {
  return join(place, "accounts", new URL(directory).host.replaceAll(":", "_"), email);
}

async function writeAccountKey(directory: string, { issuer, accountKey }: CertificateOrder): Promise<string> {
  const path = join(directory, `${issuer.email}.key`);
  await mkdir(directory, { recursive: true, mode: 0o700 });
  await writeFile(path, accountKey, { mode: 0o600 });
  return path;
}

function accountOptions(place: string, { issuer: { directory, email } }: CertificateOrder): string[] {
  return ["--server", directory, "--email", email, "--path", place, "--key-type", "ec256"];
}

function orderOptions(place: string, { hosts }: CertificateOrder): string[] {
  const domains = hosts.flatMap((host) => ["--domains", host]);
  return ["--accept-tos", "--http", "--http.webroot", join(place, "web"), ...domains];
}
