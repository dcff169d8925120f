/** Shows the messages that pass through a bridge on one board, the newest first. */
import { useEffect, useState } from "preact/hooks";
import { errorMessage } from "#dashboard/parts/actions.tsx";
import { session } from "#dashboard/store.ts";
import type { BridgeOverview } from "#protocol/telemetry/bridge-telemetry.ts";
import { formatMessagesPath, formatWatchLine, readWatchLines } from "../contract/watched-message.ts";

const linesMax = 200;

export function LiveMessages({ target: { namespace, name, node } }: { readonly target: BridgeOverview }) {
  const [lines, setLines] = useState<readonly string[]>([]);
  const [state, setState] = useState("Connecting…");
  useEffect(() => {
    const closed = new AbortController();
    async function follow(): Promise<string> {
      const path = `${formatMessagesPath(namespace, name)}?${new URLSearchParams({ board: node })}`;
      const stream = await session.value?.api.stream(path, closed.signal);
      if (stream === undefined) return "Sign in to watch messages.";
      setState(`Live messages of ${name} on ${node}, the newest first.`);
      for await (const line of readWatchLines(readChunks(stream))) {
        if (line.type === "error") return `The watch has ended: ${formatWatchLine(line)}`;
        setLines((before) => [formatWatchLine(line), ...before.slice(0, linesMax - 1)]);
      }
      return "The watch has ended, because the connection was closed.";
    }
    follow().then(setState, (error: unknown) => closed.signal.aborted || setState(errorMessage(error)));
    return () => closed.abort();
  }, []);
  return (
    <>
      <p class="quiet live-state" role="status">
        {state}
      </p>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll the messages */}
      <pre class="log" tabIndex={0} role="log" aria-label={`Messages of ${name}`} aria-live="off">
        {lines.join("\n")}
      </pre>
    </>
  );
}

/** Safari cannot iterate a `ReadableStream` itself. */
async function* readChunks(stream: ReadableStream<Uint8Array>): AsyncIterable<Uint8Array> {
  const reader = stream.getReader();
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) yield chunk.value;
}
