/**
 * A lab as the stage of rehearsals. b1 is never harmed: it takes the user's commands, and has the backups. The applications
 * tell what they find and write in a directory of this machine, which no accident reaches.
 */
import { execFile } from "node:child_process";
import { appendFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { messageOf } from "#lib/errors.ts";
import { podWithClaims } from "#test/simulation/rehearsal/manifests.ts";
import type { Ambush, Answer, Observation, Stage, Times } from "#test/simulation/rehearsal/stage.ts";
import { kubectlProgram } from "./kubectl.ts";
import type { Lab } from "./lab.ts";
import { brambleProgram, hasPower } from "./lab-board.ts";
import { joinAnew } from "./lab-fleet.ts";
import { boardPaths, labDirectory } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { leaderOf } from "./leader.ts";
import { waitUntil } from "./wait-until.ts";

/** `/run` is each board's own. */
const mountPoint = "/run/ssd";
/** Then the user presses Ctrl-C. */
const timeoutMs = 120_000;
/** An ambush counts the changes of a disk. Here, each stands for this long. */
const changeMs = 100;

/** Tells what it finds. Then it writes a file to each claim whenever its namespace's order changes, and at once if one is empty. */
const application = `
  trap exit TERM
  id=$(head -c 8 /proc/sys/kernel/random/uuid); found=; last=$(cat /witness/$NAMESPACE 2>/dev/null)
  for claim in $CLAIMS; do
    found="$found $claim"; ls /data/$claim | grep -q . || last=empty
    for file in $(ls /data/$claim); do found="$found,$file=$(head -c 100 /data/$claim/$file | tr -c 'a-z0-9/-' _)"; done
  done
  echo "$ROLE $id $NAMESPACE $BOARD$found" >>/witness/log
  while :; do
    order=$(cat /witness/$NAMESPACE 2>/dev/null)
    if [ $ROLE = application ] && [ "$order" != "$last" ]; then
      last=$order; count=$((count + 1)); file=w$id-$count
      for claim in $CLAIMS; do
        printf %s $NAMESPACE/$claim/$file | dd of=/data/$claim/$file conv=fsync 2>/dev/null || break
        echo "write $id $claim $file $(date +%s)" >>/witness/log
      done
    fi
    sleep 0.5 & wait
  done`;

export class LabStage implements Stage {
  readonly boards = ["b2", "b3", "b4"];
  readonly hasBackups = true;
  readonly ssdPath = `${mountPoint}/volumes`;
  readonly times: Times = {
    reactMs: 4_000,
    startMs: 60_000,
    copyIntervalMs: 10_000,
    promoteAfterMs: 15_000,
    trashMs: 150_000,
    slackMs: 3_000,
  };
  readonly workingDirectory: string;
  readonly #lab: Lab;
  readonly #witness: string;
  readonly #cutOff = new Set<string>();
  readonly #withSsd = new Set<string>();
  #orders = 0;
  #ambush: { readonly asked: Ambush; readonly dueMs: number } | undefined;
  #striking: Promise<unknown> = Promise.resolve();

  constructor(lab: Lab) {
    this.#lab = lab;
    this.workingDirectory = labDirectory(lab.record.name);
    this.#witness = join(labDirectory(lab.record.name), "witness");
    mkdirSync(this.#witness, { recursive: true });
    writeFileSync(join(this.#witness, "log"), "");
  }

  nowMs(): number {
    return Date.now();
  }

  async pass(durationMs: number, isDone = () => false): Promise<void> {
    const endMs = Date.now() + durationMs;
    while (Date.now() < endMs && !isDone()) {
      await setTimeout(changeMs);
      await this.#strikeIfDue();
    }
  }

  bramble(line: string): Promise<Answer> {
    return this.#run(brambleProgram, line.split(" "));
  }

  kubectl(line: string): Promise<Answer> {
    return this.#run(kubectlProgram(), line.split(" "));
  }

  async get(path: string): Promise<unknown> {
    const { isOk, text } = await this.#insist(["get", "--raw", path], /\(NotFound\)/);
    return isOk ? JSON.parse(text) : undefined;
  }

  async create(collection: string, object: object): Promise<boolean> {
    const refusals = /\((AlreadyExists|Forbidden|NotFound)\)/;
    return (await this.#insist(["create", "--raw", collection, "-f", "-"], refusals, JSON.stringify(object))).isOk;
  }

  async patch(path: string, patch: object): Promise<void> {
    await this.#insist(
      ["patch", ...path.split("/").slice(-2), "--type=merge", "-p", JSON.stringify(patch)],
      /\(NotFound\)/,
    );
  }

  podSpec(namespace: string, claims: readonly string[], isReader: boolean): object {
    const env = [
      { name: "ROLE", value: isReader ? "reader" : "application" },
      { name: "NAMESPACE", value: namespace },
      { name: "CLAIMS", value: claims.join(" ") },
      { name: "BOARD", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } },
    ];
    // Kubernetes reads `$(` and `$$` in a command as its own.
    const command = ["sh", "-c", application.replaceAll("$", "$$$$")];
    return podWithClaims(claims, { command, env }, { witness: this.#witness });
  }

  async write(namespace: string): Promise<void> {
    const before = this.observations().length;
    this.#orders += 1;
    writeFileSync(join(this.#witness, namespace), `${this.#orders}`);
    await this.pass(this.times.reactMs, () => this.observations().length > before);
  }

  observations(): readonly Observation[] {
    const cutOff = new Set<string>();
    const lines = readFileSync(join(this.#witness, "log"), "utf8").split("\n").slice(0, -1);
    return lines.flatMap((line): Observation[] => {
      const [word, instance = "", ...rest] = line.split(" ");
      if (word === "unplugged") cutOff.add(instance);
      if (word === "plugged") cutOff.delete(instance);
      if (word === "write") {
        const [claim = "", file = "", seconds] = rest;
        return [{ type: "write", instance, claim, file, atMs: Number(seconds) * 1_000 }];
      }
      if (word !== "reader" && word !== "application") return [];
      const [namespace = "", board = "", ...claims] = rest;
      const found = Object.fromEntries(claims.map(parseClaim));
      return [
        { type: "start", instance, namespace, board, isReader: word === "reader", isCutOff: cutOff.has(board), found },
      ];
    });
  }

  maySpare(board: string): boolean {
    const isAway = (name: string) => !this.hasPower(name) || this.#cutOff.has(name);
    const voters = this.#lab.record.boards.filter(({ voter }) => voter).map(({ name }) => name);
    return !voters.includes(board) || !voters.some((other) => other !== board && isAway(other));
  }

  hasPower(board: string): boolean {
    return hasPower(this.#lab.record, boardNamed(this.#lab.record, board));
  }

  async cutPower(board: string): Promise<void> {
    this.#withSsd.delete(board);
    if (this.hasPower(board)) await this.#lab.kill(board);
  }

  async powerOn(board: string, hasSsd: boolean): Promise<void> {
    await this.#lab.start(board);
    if (hasSsd) await this.mountSsd(board);
  }

  async mountSsd(board: string): Promise<void> {
    if (this.#withSsd.has(board)) return;
    this.#withSsd.add(board);
    const volumes = this.volumesOn(board, "ssd");
    mkdirSync(volumes, { recursive: true });
    await this.#lab.on(board)(["mount", "--mkdir", "--bind", join(volumes, ".."), mountPoint]);
  }

  async setCable(board: string, isPlugged: boolean): Promise<void> {
    if (isPlugged !== this.#cutOff.has(board)) return;
    if (isPlugged) this.#cutOff.delete(board);
    else this.#cutOff.add(board);
    await (isPlugged ? this.#lab.plug(board) : this.#lab.unplug(board));
    appendFileSync(join(this.#witness, "log"), `${isPlugged ? "plugged" : "unplugged"} ${board}\n`);
  }

  async eraseCard(board: string): Promise<void> {
    const { bramble, engineData } = boardPaths(this.#lab.record.name, board);
    for (const path of [bramble, engineData]) rmSync(path, { recursive: true, force: true });
  }

  async joinAnew(name: string): Promise<void> {
    const board = boardNamed(this.#lab.record, name);
    for (const line of [...(board.voter ? [`voters remove ${name}`] : []), `boards remove ${name}`])
      await waitUntil(`bramble ${line} succeeds`, timeoutMs, async () => (await this.bramble(line)).isOk, 2_000);
    await this.setCable(name, true);
    await this.powerOn(name, true);
    await this.#lab.load("hello");
    await joinAnew(this.#lab.record, board);
  }

  volumesOn(board: string, disk: "card" | "ssd"): string {
    const { directory, bramble } = boardPaths(this.#lab.record.name, board);
    return join(disk === "card" ? bramble : join(directory, "ssd"), "volumes");
  }

  async changeLeader(): Promise<void> {
    const leader = await leaderOf(this.#lab);
    const isFit = (name: string) => name !== leader && this.hasPower(name) && !this.#cutOff.has(name);
    const next = this.#lab.record.boards.find(({ name, voter }) => voter && isFit(name));
    if (next !== undefined) await this.bramble(`voters transfer ${next.name}`);
  }

  /** The boards share the machine's clock. */
  setClock(): boolean {
    return false;
  }

  ambush(asked: Ambush | undefined): void {
    this.#ambush = asked && { asked, dueMs: Date.now() + 1_000 + asked.changes * changeMs };
  }

  /** Only while the user waits, or a command runs, so that it never overlaps with another accident. */
  #strikeIfDue(): Promise<unknown> {
    if (this.#ambush === undefined || this.#ambush.dueMs > Date.now()) return this.#striking;
    const { board, by, onStrike } = this.#ambush.asked;
    this.#ambush = undefined;
    if (!this.maySpare(board)) return this.#striking;
    onStrike();
    if (by === "leader") return this.changeLeader();
    this.#striking = by === "cable" ? this.setCable(board, false) : this.cutPower(board);
    return this.#striking;
  }

  async #run(program: string, args: readonly string[], input = ""): Promise<Answer> {
    let answer: Answer | undefined;
    // Some advice saves a file in the working directory.
    const options = { cwd: this.workingDirectory, timeout: timeoutMs, killSignal: "SIGINT" } as const;
    const child = execFile(program, [...args, "--kubeconfig", this.#lab.kubeconfig], options, (error, out, err) => {
      answer = { isOk: error === null, text: out + err || (error === null ? "" : messageOf(error)) };
    });
    child.stdin?.on("error", () => {}).end(input);
    await this.pass(2 * timeoutMs, () => answer !== undefined);
    if (answer === undefined) throw new Error(`${program} ${args.join(" ")} does not end after Ctrl-C`);
    return answer;
  }

  /** Repeats a call of kubectl while the voters elect a leader. */
  async #insist(args: readonly string[], refusal: RegExp, input?: string): Promise<Answer> {
    const endMs = Date.now() + timeoutMs;
    for (;;) {
      const answer = await this.#run(kubectlProgram(), args, input);
      if (answer.isOk || refusal.test(answer.text)) return answer;
      if (Date.now() > endMs) throw new Error(`kubectl ${args.join(" ")}: ${answer.text}`);
      await this.pass(1_000);
    }
  }
}

/** `db,w1=content,w2=content` */
function parseClaim(text: string): readonly [string, Record<string, string>] {
  const [claim = "", ...files] = text.split(",");
  return [claim, Object.fromEntries(files.map((file) => file.split("=")))];
}
