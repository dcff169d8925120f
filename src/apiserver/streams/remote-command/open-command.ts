/** Starts `exec` or `attach` on the pod's board, before the client's connection is upgraded. */
import type { BoardStream, BoardStreams } from "#protocol/board-stream.ts";
import { toApiError } from "../board-refusal.ts";
import { findContainer, requirePodBoard } from "../find-container.ts";
import type { FleetObjects } from "../fleet-objects.ts";
import { type CommandOptions, parseCommand, parseCommandOptions } from "./command-options.ts";

export interface CommandRequest {
  readonly type: "exec" | "attach";
  readonly namespace: string;
  readonly pod: string;
  readonly query: URLSearchParams;
  readonly signal: AbortSignal;
}

export interface OpenCommand {
  readonly options: CommandOptions;
  readonly stream: BoardStream;
}

/** Starts or attaches to the command. Throws `ApiError`, which becomes the HTTP response. */
export async function openCommand(
  { objects, boards }: { readonly objects: FleetObjects; readonly boards: BoardStreams },
  { type, namespace, pod: name, query, signal }: CommandRequest,
): Promise<OpenCommand> {
  const options = parseCommandOptions(query);
  const command = type === "exec" ? parseCommand(query) : undefined;
  const pod = await objects.getPod({ namespace, name }, signal);
  const board = requirePodBoard(pod);
  const container = findContainer(pod, options.container);
  const { stdin, stdout, stderr, tty } = options;
  const target = { namespace, pod: name, uid: pod.metadata.uid ?? "", container, stdin, stdout, stderr, tty };
  const request =
    command === undefined
      ? { type: "attach" as const, ...target }
      : { type: "exec" as const, ...target, command: [...command] };
  try {
    return { options, stream: await boards.open(board, request, signal) };
  } catch (thrown) {
    throw toApiError(thrown);
  }
}
