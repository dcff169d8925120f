/** An ordinary user, whose laptop has only Node.js, git and ssh, goes from the repository to the demo and to a fleet. */
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { architectures, runnerOf } from "#scripts/releasing/architectures.ts";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { writeSampleImage } from "#scripts/sample-image.ts";
import packageJson from "../../package.json" with { type: "json" };
import { bootDebian, type DebianRoot, layLan, removeLan } from "./debian-root.ts";
import { makeBoardArchive, makeLaptopArchive } from "./fresh-debian.ts";

const repository = join(import.meta.dirname, "../..");
const first = `${packageJson.version}.1`;
const second = `${packageJson.version}.2`;
const gitUrl = "git+file:///srv/bramble.git";
const packedFile = `./bramble-${packageJson.version}.tgz`;
/** With Debian's Node 18 and npm 10. */
const olderTools = "export PATH=$HOME/.local/bin:$PATH";
/** With Node 22 and npm 12, which blocks git URLs and install scripts. */
const newerTools = "export PATH=$HOME/.local/bin:/opt/node/bin:/opt/newer:$PATH";
const linuxTools = ["apt", "apt-get", "dpkg-deb", "tar", "gzip", "xz", "ar", "strip", "cc", "gcc", "make"];

let profile = olderTools;
let scratch = "";
const systems: DebianRoot[] = [];
let laptop: DebianRoot;

beforeAll(async () => {
  scratch = mkdtempSync(join(tmpdir(), "bramble-newcomer-"));
  await layLan();
  laptop = await bootSystem("laptop", makeLaptopArchive, 9);
  for (const tool of linuxTools) rmSync(join(laptop.directory, "usr/bin", tool), { force: true });
  await runTool(["git", "clone", "--quiet", "--bare", "--no-hardlinks", repository, inLaptop("srv/bramble.git")]);
  await laptop.run("chown", "-R", "pi:", "/srv/bramble.git");
  cpSync(join(repository, "config/samples/hello-daemonset.yaml"), inLaptop("srv/hello.yaml"));
  await writeSampleImage(inLaptop("srv/hello.tar"));
  await installNpm();
  await type("ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519 && touch ~/.ssh/known_hosts");
});

afterAll(async () => {
  for (const system of systems) await system.stop();
  await removeLan();
  rmSync(scratch, { recursive: true, force: true });
});

const inLaptop = (path: string) => join(laptop.directory, path);
const asUser = (line: string) => ["runuser", "-l", "pi", "-c", `${profile}; ${line}`];
/** Types a line on the laptop, which then reaches the boards and nothing else. */
const type = (line: string) => laptop.run(...asUser(line));
const typeOnline = (line: string) => laptop.runOnline(...asUser(line));
const bramble = (words: string) => type(`KUBECONFIG=~/.kube/bramble-bramble.yaml bramble ${words}`);

async function bootSystem(kind: string, make: (path: string) => Promise<void>, index: number): Promise<DebianRoot> {
  const archive = `${process.env["BRAMBLE_DEBIAN_ARCHIVE"] || join(scratch, "debian.tar")}.${kind}.tar`;
  if (!existsSync(archive)) await make(archive);
  const system = await bootDebian(archive, scratch, index);
  systems.push(system);
  await system.run("useradd", "--create-home", "--shell", "/bin/bash", "pi");
  return system;
}

async function unpack(name: string, folder: string): Promise<void> {
  const archive = (await runTool(["npm", "pack", "--silent", name], { cwd: scratch })).trim();
  mkdirSync(inLaptop(folder));
  await runTool(["tar", "-xzf", join(scratch, archive), "-C", inLaptop(folder), "--strip-components=1"]);
}

/** Gives the laptop both sets of tools. They find and trust this machine's registry as this machine does. */
async function installNpm(): Promise<void> {
  await unpack("npm@10.8.2", "opt/npm-10");
  await unpack("npm@12.2.3", "opt/npm-12");
  await unpack(`node-linux-${process.arch}@22.24.0`, "opt/node");
  mkdirSync(inLaptop("opt/newer"));
  await laptop.run("ln", "-s", "/opt/npm-10/bin/npm-cli.js", "/usr/local/bin/npm");
  await laptop.run("ln", "-s", "/opt/npm-12/bin/npm-cli.js", "/opt/newer/npm");
  const certificates = "/etc/ssl/certs/ca-certificates.crt";
  for (const path of ["/etc/hosts", "/etc/resolv.conf", certificates])
    writeFileSync(inLaptop(path), readFileSync(path));
  const registry = (await runTool(["npm", "config", "get", "registry"])).trim();
  const settings = [`registry=${registry}`, `cafile=${certificates}`, "prefix=/home/pi/.local", "audit=false"];
  writeFileSync(inLaptop("home/pi/.npmrc"), `${settings.join("\n")}\n`);
}

async function bootBoard(index: number): Promise<string> {
  const board = await bootSystem("board-bookworm", (path) => makeBoardArchive(path, "bookworm"), index);
  writeFileSync(join(board.directory, "etc/sudoers.d/pi"), "pi ALL=(ALL) NOPASSWD: ALL\n", { mode: 0o440 });
  const hostKey = readFileSync(join(board.directory, "etc/ssh/ssh_host_ed25519_key.pub"), "utf8");
  appendFileSync(inLaptop("home/pi/.ssh/known_hosts"), `${board.address} ${hostKey}`);
  const key = readFileSync(inLaptop("home/pi/.ssh/id_ed25519.pub"), "utf8").trim();
  await board.run("runuser", "-l", "pi", "-c", `mkdir -m 700 .ssh && echo '${key}' >.ssh/authorized_keys`);
  return `pi@${board.address}`;
}

async function expectRollout(boardCount: number): Promise<void> {
  await bramble("image load /srv/hello.tar");
  await bramble("apply -f /srv/hello.yaml");
  await bramble("rollout status daemonset/hello --timeout 300s");
  expect((await bramble("get pods")).match(/1\/1 +Running/g)).toHaveLength(boardCount);
}

describe("a laptop with only Node.js, git and ssh", { timeout: 1_800_000 }, () => {
  it("installs the package from a git URL, and packs a later one in a fresh clone", async () => {
    const clone = "git clone --quiet /srv/bramble.git && cd bramble";
    await Promise.all([
      typeOnline(`BRAMBLE_BUILD_VERSION=${first} npm install --global ${gitUrl}`),
      typeOnline(`${clone} && BRAMBLE_BUILD_VERSION=${second} npm pack --pack-destination .. && rm -rf ~/bramble`),
    ]);
    expect(await type("bramble version")).toBe(`bramble ${first}\n`);
  });

  it("runs the demo, which leaves nothing behind", async () => {
    const files = () => type("find ~ /tmp /var/tmp -maxdepth 2 -user pi | sort");
    const before = await files();
    const visit = `bramble demo --no-open >/dev/shm/demo 2>&1 & demo=$!
      until grep -qs 'export KUBECONFIG' /dev/shm/demo || ! kill -0 $demo; do sleep 1; done
      cat /dev/shm/demo; eval "$(grep 'export KUBECONFIG' /dev/shm/demo)"; bramble get boards; kill $demo; wait`;
    expect((await type(visit)).match(/^pi-\d +Ready/gm)).toHaveLength(3);
    expect(await files()).toBe(before);
  });

  it("prepares a card, whose arm64 program starts", async () => {
    await type("mkdir card && cd card && touch config.txt meta-data && echo '#cloud-config' >user-data");
    expect(await type("bramble card prepare card --found shed")).toContain(`is prepared with Bramble ${first}`);
    const unpacked = join(scratch, "arm64");
    const onCard = inLaptop(`home/pi/card/bramble-install/bramble_${first}_arm64.deb`);
    await runTool(["dpkg-deb", "--extract", onCard, unpacked]);
    const runner = architectures.filter(({ name }) => name === "arm64").flatMap(runnerOf);
    expect(await runTool([...runner, join(unpacked, "usr/lib/bramble/bramble"), "version"])).toBe(`bramble ${first}\n`);
  });

  it("makes a fleet of two bare systems, which trusts the user's key", async () => {
    const boards = [await bootBoard(1), await bootBoard(2)];
    const printed = await type(`bramble boards add --yes ${boards.join(" ")} </dev/null`);
    console.log(printed);
    expect(printed).toContain("Your key /home/pi/.kube/bramble.key signs this fleet's upgrades");
    expect(await type("stat -c %a .kube/bramble.key")).toBe("600\n");
    expect((await bramble("get boards")).match(/ Ready /g)).toHaveLength(2);
  });

  it("deploys an application", () => expectRollout(2));

  it("installs the packed file, and upgrades the fleet to it while the pods run on", async () => {
    const containers = async () => (await bramble("get pods --output json")).match(/"containerID": ".+"/g);
    const before = await containers();
    expect(before).toHaveLength(2);
    await typeOnline(`npm install --global ${packedFile}`);
    console.log(await bramble("upgrade"));
    for (const board of systems.filter((system) => system !== laptop))
      expect(await board.run("bramble", "version")).toBe(`bramble ${second}\n`);
    expect(await containers()).toEqual(before);
  });
});

describe("the other ways to the command", { timeout: 1_800_000 }, () => {
  const freshClone = "git clone --quiet /srv/bramble.git && cd bramble";
  let boardIndex = 2;

  beforeEach(async () => {
    for (const board of systems.splice(1)) await board.stop();
    await type("rm -rf ~/.local ~/.kube ~/bramble");
    profile = newerTools;
  });

  async function expectToMakeFleet(): Promise<void> {
    boardIndex += 1;
    await type(`bramble boards add --yes ${await bootBoard(boardIndex)} </dev/null`);
    await expectRollout(1);
  }

  it("with npm 12, the README's demo command ends in a dashboard, and its advice works as typed", async () => {
    const readme = readFileSync(join(repository, "README.md"), "utf8");
    const [command] = /^npm run demo\b[^#\n]*/m.exec(readme) ?? [];
    expect(command).toBeDefined();
    const fetchPage = "fetch(process.argv[1]).then((reply) => reply.text()).then(console.log)";
    const visit = `${freshClone} && rm -f ~/log; setsid ${command} >~/log 2>&1 & demo=$!
      until grep -qs Ctrl-C ~/log || ! kill -0 $demo; do sleep 1; done
      cat ~/log; node -e '${fetchPage}' "$(grep ^http ~/log)"; cd; sh -c "$(grep '^    ' ~/log)"; kill -TERM -$demo; wait`;
    const printed = await typeOnline(visit);
    expect(printed).toMatch(/<script .*app-\w+\.js/);
    expect(printed).toMatch(/^pi-30 +Ready .* kiosk:/m);
  });

  it("with npm 12, the command of a clone builds the boards' programs once, and makes a fleet", async () => {
    await typeOnline(`${freshClone} && npm run install-command`);
    await type("rm -rf card && mkdir card && cd card && touch config.txt meta-data && echo '#cloud-config' >user-data");
    const prepare = "bramble card prepare card --found shed 2>&1";
    expect(await typeOnline(prepare)).toMatch(/for boards\..*4 of 4.*is prepared/s);
    await type("rm -rf ~/.kube");
    await expectToMakeFleet();
  });

  it("with npm 12, the command from a git URL makes a fleet", async () => {
    await typeOnline(`npm install --global --allow-git=all --allow-scripts=node ${gitUrl}`);
    await expectToMakeFleet();
  });

  it("with npm 12, the command from a packed file says how to get its Node, and then makes a fleet", async () => {
    await typeOnline(`npm install --global ${packedFile}`);
    await typeOnline(`sh -c "$(bramble version 2>&1 | grep '^    npm install')"`);
    await expectToMakeFleet();
  });

  it("a laptop without libatomic is told so, before npm starts the pinned Node", async () => {
    profile = olderTools;
    await laptop.run("sh", "-c", "mkdir /opt/aside && mv /usr/lib/*/libatomic.so.1* /opt/aside");
    onTestFinished(async () => {
      await laptop.run("sh", "-c", "mv /opt/aside/* /usr/lib/*-linux-gnu/");
    });
    for (const line of [`npm install --global ${packedFile}`, `${freshClone} && npm run demo`])
      expect(await typeOnline(`${line} 2>&1 || true`)).toContain("    sudo apt-get install libatomic1");
  });

  it("with npm 10, the command from a packed file makes a fleet", async () => {
    profile = olderTools;
    await typeOnline(`npm install --global ${packedFile}`);
    await expectToMakeFleet();
  });
});
