/** The operations on this board's pods: list, show logs, run a command, restart. */

import { formatAge } from "#api/printing.ts";
import { matchesRequirements } from "#api/selectors/label-selector.ts";
import { parseLabelSelector } from "#api/selectors/parse-label-selector.ts";
import { UsageError } from "#lib/errors.ts";
import { listFacts } from "../answer.ts";
import type { CliActions, CliContext } from "../cli-actions.ts";
import { type LogsFlags, printLogs } from "../objects/logs-command.ts";
import { listLabels, parseTable, tableText } from "../objects/table-text.ts";
import type { LocalCommand, LocalPod, LocalPods, RestartOptions } from "./local-pods.ts";

export interface LocalPlace {
  readonly dataDir: string;
  /** The namespace to search; undefined means all namespaces. */
  readonly namespace?: string | undefined;
}

export interface LocalListFlags {
  readonly output?: string;
  readonly selector?: string;
  readonly showLabels: boolean;
}

const columnDefinitions = [
  ...["Name", "Running", "Status", "Restarts", "Age"].map((name) => ({ name, priority: 0 })),
  ...["IP", "Containers"].map((name) => ({ name, priority: 1 })),
];

/** The name in `pod/web-0` or `web-0`; undefined for an object of another kind. */
export function podNameOf(word: string): string | undefined {
  return /^(?:(?:po|pods?)\/)?([^/]+)$/i.exec(word)?.[1];
}

export class LocalSession {
  readonly #board: LocalPods;
  readonly #pods: readonly LocalPod[];
  readonly #namespace: string | undefined;
  readonly #io: CliContext;

  private constructor(board: LocalPods, pods: readonly LocalPod[], namespace: string | undefined, io: CliContext) {
    this.#board = board;
    this.#pods = pods;
    this.#namespace = namespace;
    this.#io = io;
  }

  /** Lists this board's pods, and notes on standard error that other boards are not included. */
  static async open(actions: CliActions, { dataDir, namespace }: LocalPlace, io: CliContext): Promise<LocalSession> {
    const board = await actions.localPods(dataDir, (line) => io.err(`warning: ${line}\n`));
    const pods = await board.list();
    io.err(`Showing this board only (${board.node}), not the whole fleet.\n`);
    return new LocalSession(board, pods, namespace, io);
  }

  /** Lists the pods named in `words`, or all pods. */
  list(words: readonly string[], { output, selector, showLabels }: LocalListFlags): Promise<void> {
    const pods = words.length > 0 ? words.map((word) => this.#findPod(word)) : this.#selectPods(selector);
    const rows = pods.map((pod) => podTableRow(pod, this.#io.nowMs()));
    const view = { wide: output === "wide", showNamespace: this.#namespace === undefined, showLabels };
    return this.#io.show({
      text: tableText(parseTable({ columnDefinitions, rows }), { ...view, headers: true, namePrefix: "" }),
      ifEmpty: `No pods found ${this.#describeScope()}.\n`,
      items: listFacts(
        pods,
        "namespace",
        "name",
        "running",
        "desired",
        "status",
        "restarts",
        "createdAt",
        "address",
        "containers",
        { labels: ({ labels }) => labels && listLabels(labels) },
      ),
      json: { board: this.#board.node, pods },
    });
  }

  async logs(word: string | undefined, flags: LogsFlags): Promise<void> {
    if (word === undefined && flags.selector === undefined)
      throw new UsageError("name a pod, as in `bramble local logs web-0`, or select some with -l");
    const pods = flags.selector === undefined ? [this.#findPod(word ?? "")] : this.#selectPods(flags.selector);
    if (pods.length === 0) throw new UsageError(`no pods match ${this.#describeScope()}: see \`bramble local pods\``);
    const logs = pods.flatMap((pod) => {
      const isAll = flags.allContainers && flags.container === undefined;
      return (isAll ? pod.containers : [chooseContainer(pod, flags.container)]).map((container) => ({
        pod: pod.name,
        container,
        read: (options: LogsFlags) => this.#board.log(pod, container, options, this.#io.signal),
      }));
    });
    await printLogs(logs, flags, this.#io);
  }

  /** Runs a command in a pod, and resolves with its exit code. */
  exec(word: string, request: LocalCommand & { readonly container?: string }): Promise<number> {
    const pod = this.#findPod(word);
    const container = chooseContainer(pod, request.container);
    return this.#io.interruptible((signal) => this.#board.exec(pod, container, request, signal));
  }

  async restart(word: string, options: RestartOptions): Promise<void> {
    const pod = this.#findPod(word);
    if (options.container !== undefined) chooseContainer(pod, options.container);
    await this.#board.restart(pod, options, (line) => this.#io.err(`${line}\n`));
    this.#io.out(`Pod ${pod.namespace}/${pod.name} runs again.\n`);
  }

  #findPod(word: string): LocalPod {
    const name = podNameOf(word);
    if (name === undefined) throw new UsageError(`${JSON.stringify(word)} is not a pod: see \`bramble local pods\``);
    const anywhere = this.#pods.filter((pod) => pod.name === name);
    const found = anywhere.filter((pod) => this.#isInNamespace(pod));
    const [first] = found;
    if (first !== undefined && found.every(({ namespace }) => namespace === first.namespace)) return first;
    const choices = [...new Set(anywhere.map(({ namespace }) => `-n ${namespace}`))].join(" or ");
    if (first !== undefined) throw new UsageError(`several namespaces have a pod ${name}: choose one with ${choices}`);
    const remedy = choices === "" ? "see `bramble local pods`" : `use ${choices}`;
    throw new UsageError(`there is no pod ${JSON.stringify(name)} ${this.#describeScope()}: ${remedy}`);
  }

  #selectPods(selector: string | undefined): readonly LocalPod[] {
    const pods = this.#pods.filter((pod) => this.#isInNamespace(pod));
    if (selector === undefined) return pods;
    const parsed = parseLabelSelector(selector);
    if (!parsed.ok) throw new UsageError(`--selector is invalid: ${parsed.message}`);
    for (const { name } of pods.filter(({ labels }) => labels === undefined))
      this.#io.err(`warning: pod ${name} is left out, because its labels are unknown\n`);
    return pods.filter(({ labels }) => labels !== undefined && matchesRequirements(parsed.requirements, labels));
  }

  #isInNamespace(pod: LocalPod): boolean {
    return this.#namespace === undefined || pod.namespace === this.#namespace;
  }

  #describeScope(): string {
    return this.#namespace === undefined ? "on this board" : `on this board in namespace ${this.#namespace}`;
  }
}

function podTableRow(pod: LocalPod, nowMs: number) {
  const { namespace, name, labels = {}, running, desired, status, restarts, createdAt, address = null } = pod;
  return {
    cells: [
      name,
      `${running}/${desired}`,
      status,
      restarts,
      formatAge(createdAt, nowMs),
      address,
      pod.containers.join(","),
    ],
    object: { metadata: { namespace, labels } },
  };
}

function chooseContainer({ name, containers, defaultContainer }: LocalPod, chosen: string | undefined): string {
  if (chosen === undefined || containers.includes(chosen)) return chosen ?? defaultContainer;
  throw new UsageError(`pod ${name} has no container ${JSON.stringify(chosen)}: use one of ${containers.join(", ")}`);
}
