/** A service's `post_start`, `pre_stop` and `stop_signal`. */

import type { Value } from "../value.ts";
import { type Fields, omitIfEmpty } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";
import { quoteForShell } from "./quote-for-shell.ts";

/** Returns the container's `lifecycle` field. */
export function convertHooksAndSignal(service: Value, pod: DraftPod): Fields | undefined {
  const signal = service.get("stop_signal");
  return omitIfEmpty({
    postStart: convertHooks(service, "post_start", "postStart", pod),
    preStop: convertHooks(service, "pre_stop", "preStop", pod),
    stopSignal: signal?.text() ? toSignalName(signal) : undefined,
  });
}

/** Kubernetes has one command with the container's own settings. The lifecycle annotation has anything beyond that. */
function convertHooks(service: Value, key: string, name: "postStart" | "preStop", pod: DraftPod): Fields | undefined {
  const hooks = service.itemsAt(key).map(readHook);
  const [first] = hooks;
  if (first === undefined) return undefined;
  const { command, ...settings } = first;
  if (hooks.length > 1 || omitIfEmpty(settings) !== undefined) pod.addToLifecycle(service, { [name]: hooks });
  const script = hooks.map((hook) => quoteForShell(...hook.command)).join(" && ");
  return { exec: { command: hooks.length === 1 ? command : ["/bin/sh", "-c", script] } };
}

function readHook(hook: Value) {
  const words = hook.getRequired("command").items();
  // Only `privileged: true` has no effect, and gets a warning.
  if (hook.map().get("privileged")?.asBoolean() === false) hook.get("privileged");
  return {
    command: words.map((word) => word.text()),
    user: hook.get("user")?.text() || undefined,
    workingDir: hook.get("working_dir")?.text() || undefined,
  };
}

/** Linux's signals 1 to 31. */
const numberedSignals =
  `HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN
TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS`.split(/\s+/);

/** The signals 34 to 64, as Docker names them. */
const realTimeSignals = Array.from({ length: 31 }, (_, index) =>
  (index <= 15 ? `RTMIN+${index}` : `RTMAX-${30 - index}`).replace(/[+-]0$/, ""),
);

function toSignalName(signal: Value): string {
  const text = signal.text().toUpperCase().replace(/^SIG/, "");
  const known = [...numberedSignals, ...realTimeSignals, "CLD", "IOT", "POLL"];
  const name = numberedSignals[Number(text) - 1] ?? realTimeSignals[Number(text) - 34] ?? text;
  if (!known.includes(name)) throw signal.error(`stop_signal is ${signal.quotedText()}: write a signal such as SIGINT`);
  return `SIG${name}`;
}
