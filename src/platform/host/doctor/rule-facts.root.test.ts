/** The doctor tries the real tables on this kernel, with single expressions refused. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { checkRules } from "#doctor/checks/rules.ts";
import { healthyBoard } from "#test/support/doctor/healthy-board.ts";
import { type BareBoard, startBareBoard } from "#test/support/platform/host/bare-board.ts";
import { fakeRoot } from "#test/support/platform/host/fake-root.ts";
import { refusing } from "#test/support/platform/host/refusing-programs.ts";
import { readRefusedRules } from "./rule-facts.ts";

let board: BareBoard;
beforeAll(async () => {
  board = await startBareBoard();
});
afterAll(() => board.stop());

interface Kernel {
  readonly release: string;
  readonly lacks?: RegExp;
  /** Options that are not built; all others are modules. */
  readonly notBuilt?: readonly string[];
  readonly notInstalled?: readonly string[];
  readonly hasNft?: boolean;
}

const options =
  `NF_TABLES NF_TABLES_IPV4 NF_TABLES_BRIDGE NFT_CT NF_CONNTRACK_MARK NFT_NAT NFT_MASQ NFT_NUMGEN NFT_FIB_IPV4
NFT_REJECT VETH BRIDGE NETFILTER_XT_MATCH_CONNMARK`.split(/\s/);
const modules = "nf_tables nft_ct nft_nat nft_masq nft_numgen nft_fib_ipv4 nft_reject_ipv4 veth bridge xt_connmark";

async function findingsOn({ release, lacks, notBuilt = [], notInstalled = [], hasNft = true }: Kernel) {
  const installed = modules.split(" ").filter((name) => !notInstalled.includes(name));
  const files = await fakeRoot({
    "/proc/sys/kernel/osrelease": `${release}\n`,
    [`/boot/config-${release}`]: options
      .map((name) => (notBuilt.includes(name) ? `# CONFIG_${name} is not set\n` : `CONFIG_${name}=m\n`))
      .join(""),
    [`/lib/modules/${release}/modules.builtin`]: "",
    [`/lib/modules/${release}/modules.dep`]: installed.map((name) => `kernel/net/${name}.ko.zst:\n`).join(""),
  });
  const { requirements, kernel, system } = healthyBoard;
  const refusedRules = await readRefusedRules(
    { ...files.root, run: refusing(board.run, () => lacks) },
    { ...requirements, programs: { ...requirements.programs, nft: hasNft } },
  ).finally(() => files.end());
  return checkRules({
    ...healthyBoard,
    kernel: { ...kernel, refusedRules },
    system: { ...system, kernelRelease: release },
  });
}

it("this kernel accepts all rules, and keeps none of them", async () => {
  expect(await findingsOn({ release: "6.1.0-40-arm64" })).toEqual([]);
  expect(await findingsOn({ release: "6.1.0-40-arm64", hasNft: false })).toEqual([]);
  expect(await board.run(["nft", "list", "ruleset"])).toBe("");
});

it.each([true, false])("a Jetson cannot run pods' networks; nft is installed: %s", async (hasNft) => {
  const notBuilt = ["NFT_CT", "NFT_NAT", "NFT_MASQ", "NFT_NUMGEN", "NFT_FIB_IPV4", "NFT_REJECT"];
  const lacks = /\b(ct|[sd]nat|masquerade|numgen|fib|reject)\b/;
  const [finding, ...others] = await findingsOn({ release: "5.15.148-tegra", lacks, notBuilt, hasNft });
  expect(others).toEqual([]);
  expect(finding).toMatchObject({ check: "nftables", severity: "error" });
  expect(finding?.what.match(/(?<=CONFIG_)\w+/g)).toEqual(notBuilt);
  expect(finding?.fix).toMatch(/Jetson.*CONFIG_NFT_CT=m/);
});

it.each<[Kernel, string, RegExp]>([
  [
    { release: "5.15.0-1061-raspi", lacks: /\bfib /, notInstalled: ["nft_fib_ipv4"] },
    "warning",
    /CONFIG_NFT_FIB_IPV4.*NodePorts.*apt-get install linux-modules-extra-raspi/,
  ],
  [{ release: "5.15.0-1061-raspi", notInstalled: ["veth"] }, "error", /CONFIG_VETH.*linux-modules-extra-raspi/],
  [{ release: "6.1.0", lacks: /numgen/ }, "warning", /CONFIG_NFT_NUMGEN.*modprobe -a nft_numgen/],
  [{ release: "6.1.0", lacks: /connmark/ }, "warning", /CONFIG_NETFILTER_XT_MATCH_CONNMARK/],
  [{ release: "6.1.0", lacks: /table bridge/ }, "warning", /CONFIG_NF_TABLES_BRIDGE.*bypass NetworkPolicies/],
  [{ release: "6.1.0", lacks: /@admitted/ }, "warning", /refuses rules \(nft \d\.\d.*loadBalancerSourceRanges/],
])("%o is one finding", async (kernel, severity, text) => {
  const findings = await findingsOn(kernel);
  expect(findings.map((finding) => finding.severity)).toEqual([severity]);
  expect(findings.map(({ what, why, fix }) => `${what} ${why} ${fix}`).join()).toMatch(text);
});
