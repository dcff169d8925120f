/** A fleet of virtual machines, as its user reaches it from a laptop on the same LAN. */
import { messageOf } from "#lib/errors.ts";
import { kubectlProgram } from "#test/lab/kubectl.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { type Board, onLan } from "./virtual-machine.ts";

/** Emulation on a busy machine turns seconds into minutes. */
export const timeoutSeconds = 900;
const pauseMs = 6_000;

export interface Fleet {
  /** The first one founds the fleet. */
  readonly boards: readonly [Board, ...Board[]];
  /** Where `kubectl` expects its configuration. */
  readonly kubeconfig: string;
  /** `line` is split at its spaces. */
  kubectl(line: string, input?: string): Promise<string>;
  /** Runs a line of shell in a pod. */
  inPod(pod: string, line: string): Promise<string>;
  curl(...args: string[]): Promise<string>;
}

export function fleetOn(lan: string, boards: Fleet["boards"], kubeconfig: string): Fleet {
  const kubectl = [kubectlProgram(), `--kubeconfig=${kubeconfig}`, `--cache-dir=${kubeconfig}.cache`];
  return {
    boards,
    kubeconfig,
    kubectl: (line, input) => onLan(lan, [...kubectl, ...line.split(" ")], input),
    inPod: (pod, line) => onLan(lan, ["timeout", "300", ...kubectl, "exec", pod, "--", "sh", "-c", line]),
    curl: (...args) => onLan(lan, ["curl", "--silent", "--show-error", "--noproxy", "*", "--max-time", "60", ...args]),
  };
}

/** Repeats `ask` until it succeeds with an answer that matches, and returns that. Throws with the last answer. */
export async function eventually(ask: () => Promise<string>, wanted: RegExp | string): Promise<string> {
  let answer = "";
  const matches = async () => {
    try {
      answer = await ask();
      return typeof wanted === "string" ? answer.includes(wanted) : wanted.test(answer);
    } catch (error) {
      answer = messageOf(error);
      return false;
    }
  };
  await waitUntil(`an answer with ${wanted}`, timeoutSeconds * 1_000, matches, pauseMs).catch((cause: unknown) => {
    throw new Error(`${messageOf(cause)}; the last one was: ${answer}`);
  });
  return answer;
}
