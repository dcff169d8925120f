/** The built program's `bramble demo`, run by a user without root who has a home and a temporary directory of their own. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { chmod, mkdir, mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { waitUntil } from "#test/lab/wait-until.ts";

const checkout = join(import.meta.dirname, "../..");
const isRoot = process.getuid?.() === 0;
/** The checkout may lie in a folder that only root can enter. So the user sees it at another place, in a mount namespace. */
const asNobody = 'mount --bind "$0" "$1" && shift && exec setpriv --reuid=65534 --regid=65534 --clear-groups "$@"';

interface Ended {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

export interface RunningDemo {
  readonly link: string;
  readonly kubeconfig: string;
  stop(signal: NodeJS.Signals): Promise<Ended>;
}

export class Visitor implements AsyncDisposable {
  readonly #root: string;
  readonly #children: ChildProcess[] = [];

  private constructor(root: string) {
    this.#root = root;
  }

  static async open(): Promise<Visitor> {
    const root = await mkdtemp(join(tmpdir(), "bramble-visitor-"));
    for (const name of ["checkout", "home"]) await mkdir(join(root, name));
    await chmod(root, 0o755);
    await chmod(join(root, "home"), 0o777);
    return new Visitor(root);
  }

  /** It is the user's temporary directory too. */
  get home(): string {
    return join(this.#root, "home");
  }

  listFiles(): Promise<string[]> {
    return readdir(this.home);
  }

  bramble(...words: readonly string[]): Promise<Ended> {
    return this.#spawn(words, false).ended;
  }

  async startDemo({ isMac = false, boards = 3 } = {}): Promise<RunningDemo> {
    const { child, output, ended } = this.#spawn(["demo", "--no-open", "--boards", `${boards}`], isMac);
    await waitUntil("the demo runs", 180_000, async () => output.out.includes("Ctrl-C") || child.exitCode !== null);
    const [link] = /^http:.*/m.exec(output.out) ?? [];
    const [, kubeconfig] = /KUBECONFIG='?([^'\n]+)/.exec(output.out) ?? [];
    if (link === undefined || kubeconfig === undefined) throw new Error(`the demo has ended: ${output.err}`);
    const stop = (signal: NodeJS.Signals) => {
      child.kill(signal);
      return ended;
    };
    return { link, kubeconfig, stop };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const child of this.#children) if (child.kill("SIGKILL")) await once(child, "exit");
    await rm(this.#root, { recursive: true });
  }

  #spawn(words: readonly string[], isMac: boolean) {
    const seen = isRoot ? join(this.#root, "checkout") : checkout;
    const node = join(seen, "node_modules/node/bin/node");
    const imitation = isMac ? ["--require", join(seen, "test/lab/as-macos.cjs")] : [];
    const parameters = [...imitation, join(seen, "dist/bramble.cjs"), ...words];
    const { home } = this;
    const options = { cwd: home, env: { PATH: process.env["PATH"], HOME: home, TMPDIR: home } };
    const child = isRoot
      ? spawn("unshare", ["--mount", "sh", "-c", asNobody, checkout, seen, node, ...parameters], options)
      : spawn(node, parameters, options);
    this.#children.push(child);
    const output = { out: "", err: "" };
    child.stdout.on("data", (chunk) => (output.out += chunk));
    child.stderr.on("data", (chunk) => (output.err += chunk));
    return { child, output, ended: once(child, "close").then((): Ended => ({ code: child.exitCode, ...output })) };
  }
}
