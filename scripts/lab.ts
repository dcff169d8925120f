/** The command line of `scripts/lab`. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { Command, InvalidArgumentError, Option } from "commander";
import { messageOf, UsageError } from "#lib/errors.ts";
import { type ModelName, modelNames } from "#test/lab/board-models.ts";
import { openLab, upLab } from "#test/lab/lab.ts";
import { enterBoard } from "#test/lab/lab-board.ts";
import { ownBuild } from "#test/lab/lab-builds.ts";
import { checkLabName, kubeconfigPath } from "#test/lab/lab-names.ts";
import { boardNamed, siteNamed } from "#test/lab/lab-record.ts";
import { labStatus } from "#test/lab/lab-status.ts";
import { systemNames } from "#test/lab/lab-systems.ts";
import { removeLab } from "#test/lab/remove-lab.ts";
import packageJson from "../package.json" with { type: "json" };

const number = (text: string): number => {
  const value = Number(text);
  if (text.trim() === "" || !Number.isFinite(value) || value < 0)
    throw new InvalidArgumentError("it must be a number, 0 or more");
  return value;
};

/** `b2,b3=5379f143`, added to the earlier choices. */
function builds(text: string, earlier: Readonly<Record<string, string>> = {}): Readonly<Record<string, string>> {
  const [, boards, revision] = /^(.+)=(.+)$/.exec(text) ?? [];
  if (boards === undefined || revision === undefined) throw new InvalidArgumentError("it must be like b2,b3=5379f143");
  return { ...earlier, ...Object.fromEntries(boards.split(",").map((board) => [board, revision])) };
}

interface UpFlags {
  readonly boards: number;
  readonly voters?: number;
  readonly voterOnly?: boolean;
  readonly sites?: number;
  readonly system?: readonly string[];
  readonly engine?: readonly string[];
  readonly build?: Readonly<Record<string, string>>;
  readonly packaged?: boolean;
  readonly like?: ModelName;
  readonly empty?: boolean;
  readonly bramble: boolean;
}

interface UplinkFlags {
  readonly rate?: number;
  readonly delay?: number;
  readonly mtu?: number;
  readonly silentMtu?: true;
  readonly politeMtu?: true;
  readonly forgetUdp?: number;
  readonly forgetTcp?: number;
  readonly cut?: true;
  readonly restore?: true;
  readonly only443?: true;
  readonly allPorts?: true;
  readonly newAddress?: true;
}

const program = new Command("lab")
  .description("Fleets of boards on one machine, each board with its own engine.")
  // Before the verb or behind it.
  .option("--name <name>", "the lab's name", "default")
  .configureHelp({ showGlobalOptions: true });
const verb = (usage: string, description: string): Command => program.command(usage).description(description);
const labName = () => program.opts<{ readonly name: string }>().name;
const lab = () => openLab(labName());

verb("up", "start a lab and wait until all its boards are Ready")
  .requiredOption("--boards <n>", "how many boards", number)
  .option("--voters <n>", "how many of them vote: 1, 3 or 5 (default: 3, or 1 in a smaller lab)", number)
  .option(
    "--system <[boards=]name...>",
    `whose programs all boards run, or some, as in b2,b3=debian-13: ${systemNames.join(", ")} (default: this machine's)`,
  )
  .option("--engine <[boards=]name...>", "the engine of all boards, or of some, as in b2=podman (default: docker)")
  .option("--sites <n>", "deal the boards that do not vote out to so many sites behind NAT routers: s1, s2, …", number)
  .option("--voter-only", "the last voter only votes, like a NAS: without an engine or root")
  .option("--build <boards=commit>", "boards that run the build of an earlier commit; may be repeated", builds)
  .addOption(new Option("--packaged", "boards that can upgrade themselves, as installed ones do").conflicts("build"))
  .addOption(
    new Option("--like <model>", "boards as slow and small as this model, with an SD card").choices(modelNames),
  )
  .option("--empty", "boards without other programs, Docker's bridge and rules, or clocks of their own")
  .option("--no-bramble", "engines on a LAN only")
  .action(async (options: UpFlags) => {
    const voters = options.voters ?? (options.boards < 3 ? 1 : 3);
    const systems = options.system ?? [];
    const { kubeconfig } = await upLab({
      ...options,
      name: labName(),
      outlivesProcess: true,
      ownRegistry: true,
      voters,
      systems,
      engines: options.engine ?? [],
      builds: options.build ?? {},
      ...(options.packaged === true && { package: { version: packageJson.version, trialSeconds: 80 } }),
      say: (line) => console.error(line),
    });
    if (options.bramble) console.log(kubeconfig);
  });

verb("down", "remove a lab and everything it made").action(async () => {
  checkLabName(labName());
  await removeLab(labName());
});

verb("kubeconfig", "print the path of the administrator's kubeconfig, with a context for each voter").action(() => {
  if (!lab().record.bramble) throw new UsageError(`Lab '${labName()}' runs no bramble: it has no kubeconfig`);
  console.log(kubeconfigPath(labName()));
});

verb("status", "print the boards").action(async () => console.log(await labStatus(lab().record)));

verb("exec <board> <command...>", "run a command on a board: lab exec b1 -- docker ps").action(
  async (board: string, command: string[]) => {
    const { record } = lab();
    // `bramble` is found there too, as on a board that has it installed.
    const path = `${process.env["PATH"] ?? ""}:${import.meta.dirname}`;
    // The kernel has one date, so `date -s` on a board would set the machine's.
    const guarded = ["setpriv", "--bounding-set=-sys_time", "--inh-caps=-sys_time", "--", ...command];
    const [file = "", ...args] = [...enterBoard(record, boardNamed(record, board), path), ...guarded];
    const child = spawn(file, args, { stdio: "inherit" });
    const [status, signal] = await once(child, "exit");
    process.exitCode = signal === null ? Number(status) : 1;
  },
);

verb("load <image>", "load an image into every engine: a tar file, one of this machine's engine, or 'hello'").action(
  (image: string) => lab().load(image),
);

verb("install <board> <commit>", `upgrade a board to the build of a commit, or to '${ownBuild}'`).action(
  (board: string, commit: string) => lab().install(board, commit),
);

verb("kill <board>", "cut a board's power").action((board: string) => lab().kill(board));
verb("start <board>", "give a board power again").action((board: string) => lab().start(board));
verb("clock <board> <offset>", "move a board's date away from the true one: -1h, +30d; 0 sets it right")
  // A negative offset looks like an option.
  .allowUnknownOption()
  .action((board: string, offset: string) => lab().clock(board, offset));
verb("stall <board>", "stall a board's SD card for some seconds (with --like)").action((board: string) =>
  lab().stall(board),
);
verb("unplug <board>", "pull a board's network cable").action((board: string) => lab().unplug(board));
verb("plug <board>", "plug it in again").action((board: string) => lab().plug(board));

verb("partition <groups...>", "let groups of boards not reach one another: lab partition b1,b2 b3").action(
  (groups: string[]) => lab().partition(...groups.map((group) => group.split(","))),
);
verb("heal", "end the partition").action(() => lab().heal());

verb("shape <board>", "make a board's link slow or lossy")
  .option("--delay <ms>", "each way", number, 0)
  .option("--jitter <ms>", "more or less delay by chance", number, 0)
  .option("--loss <percent>", "each way", number, 0)
  .option("--off", "a plain link again")
  .action(async (board: string, options: { delay: number; jitter: number; loss: number; off?: boolean }) => {
    const { delay: delayMs, jitter: jitterMs, loss: lossPercent } = options;
    if (lossPercent > 100) throw new UsageError("--loss is a percentage: 0 to 100");
    const shape = options.off === true ? "off" : { delayMs, jitterMs, lossPercent };
    await lab().shape(board, shape);
  });

verb("uplink <sites>", "change the uplinks and routers of sites: lab uplink s1,s2 --delay 25")
  .option("--rate <kbit/s>", "each way; 0 is no limit", number)
  .option("--delay <ms>", "each way", number)
  .option("--mtu <bytes>", "the largest packet, 576 to 1500", number)
  .addOption(new Option("--silent-mtu", "larger packets vanish, and nobody is told").conflicts("politeMtu"))
  .option("--polite-mtu", "tell senders which packets fit")
  .option("--forget-udp <seconds>", "how long the router remembers an idle UDP mapping", number)
  .option("--forget-tcp <seconds>", "the same for a TCP connection", number)
  .addOption(new Option("--cut", "packets vanish, and nobody is told").conflicts("restore"))
  .option("--restore", "end the cut")
  .addOption(new Option("--only-443", "let nothing out but TCP to port 443").conflicts("allPorts"))
  .option("--all-ports", "let everything out again")
  .option("--new-address", "give the router another public address, and print it")
  .action(async (names: string, flags: UplinkFlags) => {
    const sites = names.split(",").map((site) => siteNamed(lab().record, site));
    for (const site of sites) {
      await lab().uplink(site, {
        rateKbit: flags.rate,
        delayMs: flags.delay,
        mtu: flags.mtu,
        isMtuSilent: flags.politeMtu ? false : flags.silentMtu,
        udpSeconds: flags.forgetUdp,
        tcpSeconds: flags.forgetTcp,
        isCut: flags.restore ? false : flags.cut,
        isOnly443: flags.allPorts ? false : flags.only443,
      });
      if (flags.newAddress) console.log(await lab().changeAddress(site));
    }
  });

verb("bytes <names...>", "print the IP bytes of boards, or of the uplinks of sites: lab bytes b4 s1").action(
  async (names: string[]) => {
    for (const name of names) {
      const { sent, received } = await lab().bytes(name);
      console.log(`${name} sent ${sent} received ${received}`);
    }
  },
);

try {
  await program.parseAsync();
} catch (error) {
  console.error(`lab: ${messageOf(error)}`);
  process.exitCode = 1;
}
