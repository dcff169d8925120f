/** A shell in a container. The terminal's code is loaded when the first one is opened. */
import { useEffect, useRef, useState } from "preact/hooks";
import { ExecSession } from "../link/exec-session.ts";
import { errorMessage, useIsAllowed } from "../parts/actions.tsx";
import { session } from "../store.ts";

export interface PodTerminalProps {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
}

/** The shell command: bash if the image has it, otherwise sh. */
const shell = ["sh", "-c", "command -v bash >/dev/null && exec bash || exec sh"];

export function PodTerminal({ namespace, pod, container }: PodTerminalProps) {
  const place = useRef<HTMLDivElement>(null);
  const button = useRef<HTMLButtonElement>(null);
  const [run, setRun] = useState(0);
  const [words, setWords] = useState<string | undefined>(undefined);
  const isAllowed = useIsAllowed({
    verb: "create",
    group: "",
    resource: "pods",
    subresource: "exec",
    namespace,
    name: pod,
  });

  useEffect(() => {
    const { current } = place;
    const api = session.value?.api;
    if (run === 0 || current === null || api === undefined) return undefined;
    const stop = new AbortController();
    const open = async () => {
      setWords("Opening…");
      const { leaveKey, openTerminal } = await import("../parts/terminal.ts");
      if (stop.signal.aborted) return;
      const terminal = openTerminal(current);
      stop.signal.addEventListener("abort", () => terminal.close());
      const exec = new ExecSession(
        api,
        { namespace, pod, container, command: shell },
        {
          onOpen: () => {
            setWords(`Connected. ${leaveKey} leaves the terminal, because Tab belongs to the program.`);
            exec.resize(terminal.columns, terminal.rows);
            terminal.focus();
          },
          onOutput: (bytes) => terminal.write(bytes),
          onEnd: (sentence) => setWords(sentence),
        },
      );
      stop.signal.addEventListener("abort", () => exec.close());
      terminal.onLeave(() => button.current?.focus());
      terminal.onInput((text) => exec.sendInput(text));
      terminal.onResize((columns, rows) => exec.resize(columns, rows));
    };
    open().catch((error: unknown) => setWords(errorMessage(error)));
    return () => stop.abort();
  }, [run]);

  return (
    <>
      <div class="log-head">
        <button
          ref={button}
          type="button"
          class="button"
          disabled={isAllowed !== true}
          title={isAllowed === false ? "Your roles do not allow this." : undefined}
          onClick={() => setRun(run + 1)}
        >
          {run === 0 ? "Open shell" : "Open another shell"}
        </button>
        <span class="quiet" role="status">
          {words ?? (isAllowed === false ? "Your roles do not allow you to run commands in this pod." : "")}
        </span>
      </div>
      <div ref={place} class={run === 0 ? "terminal" : "terminal is-open"} />
    </>
  );
}
