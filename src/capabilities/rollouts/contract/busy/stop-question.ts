/** Reads how a pod wants to be asked whether it may stop. Pure. */
import type { AnnotatedObject } from "#api/meta/json-annotation.ts";
import { commandAdvice, parseAnnotatedCommand } from "#api/rules/annotated-command.ts";
import { parseDurationMs } from "#lib/duration-text.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import {
  hasStopQuestion,
  mayStopCommandAnnotation,
  mayStopContainerAnnotation,
  mayStopHttpAnnotation,
  mayStopLimitAnnotation,
  questionAnnotations,
} from "./annotations.ts";

export interface StopQuestion {
  readonly container: string;
  readonly action: { readonly command: readonly string[] } | { readonly port: number; readonly path: string };
  readonly limitMs: number;
}

export interface QuestionMistake {
  readonly key: string;
  readonly advice: string;
}

/** A pod or a pod template. */
export interface QuestionedPod extends AnnotatedObject {
  readonly spec: { readonly containers: readonly QuestionedContainer[] };
}

interface QuestionedContainer {
  readonly name: string;
  readonly ports?: readonly { readonly name?: string | undefined; readonly containerPort: number }[] | undefined;
}

const { defaultMs, longestMs } = lifetimes.notNow;
const lengthMax = 4_096;

/** Returns the pod's question, or the first mistake in its annotations; undefined if it has none of them. */
export function readStopQuestion(pod: QuestionedPod): StopQuestion | QuestionMistake | undefined {
  const { annotations = {} } = pod.metadata;
  const given = questionAnnotations.filter((key) => key in annotations);
  const [first] = given;
  if (first === undefined) return undefined;
  if (!hasStopQuestion(pod))
    return { key: first, advice: `needs ${mayStopCommandAnnotation} or ${mayStopHttpAnnotation}` };
  const long = given.find((key) => (annotations[key]?.length ?? 0) > lengthMax);
  if (long !== undefined) return { key: long, advice: `must have at most ${lengthMax} characters` };
  const read = (key: string) => annotations[key]?.trim();
  const { containers } = pod.spec;
  const named = read(mayStopContainerAnnotation);
  const container = named === undefined ? containers[0] : containers.find(({ name }) => name === named);
  if (container === undefined) {
    const names = containers.map(({ name }) => name).join(", ");
    return { key: mayStopContainerAnnotation, advice: `must be one of the pod's containers: ${names}` };
  }
  const limit = read(mayStopLimitAnnotation);
  const limitMs = limit === undefined ? defaultMs : (parseDurationMs(limit) ?? 0);
  if (limitMs === 0 || limitMs > longestMs)
    return { key: mayStopLimitAnnotation, advice: "must be a time from 1s to 24h, such as 15m" };
  const command = read(mayStopCommandAnnotation);
  const http = read(mayStopHttpAnnotation);
  if (command !== undefined && http !== undefined)
    return { key: mayStopHttpAnnotation, advice: `cannot be combined with ${mayStopCommandAnnotation}: remove one` };
  const action = command === undefined ? parseHttp(http ?? "", container) : parseCommand(command);
  return "advice" in action ? action : { container: container.name, action, limitMs };
}

function parseCommand(text: string): StopQuestion["action"] | QuestionMistake {
  const command = text === "" ? undefined : parseAnnotatedCommand(text);
  return command === undefined ? { key: mayStopCommandAnnotation, advice: commandAdvice } : { command };
}

/** The text has no place for a host, so the request goes to the pod's own address. */
function parseHttp(text: string, { ports = [] }: QuestionedContainer): StopQuestion["action"] | QuestionMistake {
  const [, word = "", path = ""] = /^:?([a-z0-9-]+)(\/[!-~]*)$/.exec(text) ?? [];
  const port = /^\d+$/.test(word) ? Number(word) : (ports.find(({ name }) => name === word)?.containerPort ?? 0);
  if (port >= 1 && port <= 65_535) return { port, path };
  const advice = "must be the number or name of the container's port and a path, such as 8080/may-stop";
  return { key: mayStopHttpAnnotation, advice };
}
