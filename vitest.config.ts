import { availableParallelism } from "node:os";
import { join } from "node:path";
import { defineConfig } from "vitest/config";
import { LongestFirst } from "./test/runs/longest-first.ts";
import { reportingMissingNeeds } from "./test/runs/missing-needs.ts";
import { withOtherSystems } from "./test/runs/other-systems.ts";
import { type Project, selectFiles } from "./test/runs/selection.ts";

// A command that a test gives to its own board would follow these to the developer's fleet.
delete process.env["KUBECONFIG"];
delete process.env["BRAMBLE_KUBECONFIG"];

/** Files that run what boards run do so under the settings of the packaged service. */
const setupFiles = ["./test/support/as-installed.ts"];

/** A test's suffix names what it needs; each need is a project, so that what runs where is one list. */
const needs = ["broker", "browser", "docker", "root", "lab", "install", "image", "systems"] as const;

/** Unit tests that cannot share their process: they measure or tune its memory, or replace a module with `vi.mock`. */
const alone = [
  "src/apiserver/http/hostile-requests.test.ts",
  "src/apiserver/streams/{kubectl-streams,upgrades}.test.ts",
  "src/capabilities/bridges/linux/{board-bridges,destination/open-stream}.test.ts",
  "src/capabilities/volumes/board/positions/data-positions.test.ts",
  "src/daemon/board/parts/hardware.test.ts",
  "src/daemon/recovery/seek-former-voters.test.ts",
  "src/platform/host/{heap-tuning,large-files}.test.ts",
];

/** These tests mostly compute. One more file than cores fills the pauses of the others. */
const everyCore = { maxWorkers: availableParallelism() + 1 };

/**
 * These tests mostly wait: for power, for pods, for one another. So several files run at a time, when those that keep the cores
 * busy are done. Files of one `groupOrder` run side by side, and must not share an address or a name.
 */
const sideBySide = (groupOrder: number, maxWorkers: number) => ({ maxWorkers, sequence: { groupOrder } });
const adapters = sideBySide(1, 6);
/** Voters that wait for the processor hold elections, so each fleet gets a core. */
const fleets = sideBySide(2, Math.min(4, availableParallelism()));

/** Tests start thousands of short programs. Node then reads each source once, and Go collects no garbage just before it ends. */
const quickStarts = {
  NODE_COMPILE_CACHE: join(import.meta.dirname, "node_modules/.cache/node"),
  GOGC: "400",
};

/** Node imports the sources itself, which is quicker than through Vite. `vi.mock` does not work then. */
const nativeImports = { experimental: { viteModuleRunner: false, nodeLoader: false } };

const project = (name: string, include: string[], rest: Record<string, unknown> = {}) => ({
  test: {
    name,
    include,
    environment: "node",
    env: quickStarts,
    // A second, as vitest has it, is short on a machine that does much else.
    expect: { poll: { timeout: 20_000 } },
    ...rest,
  },
});

const forThisRun = <P extends Project>(projects: readonly P[]): P[] =>
  selectFiles(withOtherSystems(projects), process.env["BRAMBLE_TEST_SELECTION"]).map(reportingMissingNeeds);

export default defineConfig({
  test: {
    reporters: ["default", "./test/runs/overdue-reporter.ts", "./test/runs/closing-line-reporter.ts"],
    passWithNoTests: false,
    sequence: { sequencer: LongestFirst, setupFiles: "list" },
    tags: [
      { name: "long", description: "only in scripts/test --long", skip: process.env["BRAMBLE_TEST_LONG"] !== "1" },
    ],
    projects: forThisRun([
      project(
        "unit",
        [
          "src/**/*.test.ts",
          "scripts/**/*.test.ts",
          "test/{architecture,dashboard,disk,install,integration,linearizability,runs,support}/**/*.test.ts",
        ],
        {
          exclude: [...needs.map((need) => `**/*.${need}.test.ts`), ...alone],
          testTimeout: 60_000,
          hookTimeout: 60_000,
          ...everyCore,
          ...nativeImports,
          // Files share a process: loading the schemas for each of them would take longer than all their tests.
          isolate: false,
          setupFiles: ["./test/support/property-seeds.ts"],
        },
      ),
      project("unit-alone", alone, { testTimeout: 60_000, hookTimeout: 60_000, ...everyCore }),
      project("simulation", ["test/simulation/**/*.test.ts"], { testTimeout: 300_000, ...everyCore, ...nativeImports }),
      project("broker", ["{src,test}/**/*.broker.test.ts"], {
        ...adapters,
        testTimeout: 60_000,
      }),
      // Not beside the labs: Chromium aborts its requests whenever the machine gets or loses an address.
      project("browser", ["test/dashboard/**/*.browser.test.ts"], {
        ...everyCore,
        testTimeout: 120_000,
        hookTimeout: 120_000,
      }),
      project("docker", ["{src,test}/**/*.docker.test.ts"], {
        ...adapters,
        setupFiles: [...setupFiles, "./test/support/own-engine.ts"],
        testTimeout: 120_000,
        hookTimeout: 60_000,
      }),
      project("root", ["{src,test}/**/*.root.test.ts"], {
        ...adapters,
        setupFiles,
        testTimeout: 120_000,
      }),
      // Hours of emulation on a small machine: only when asked for, by `scripts/test --image`.
      ...(process.env["BRAMBLE_TEST_IMAGE"] === "1"
        ? [
            project("image", ["test/image/**/*.image.test.ts"], {
              fileParallelism: false,
              testTimeout: 3_600_000,
              hookTimeout: 600_000,
            }),
          ]
        : []),
      // Virtual machines, often emulated: only when asked for, by `scripts/test --systems`.
      ...(process.env["BRAMBLE_TEST_SYSTEMS"] === "1"
        ? [
            project("systems", ["test/systems/**/*.systems.test.ts"], {
              testTimeout: 3_600_000,
              hookTimeout: 3_600_000,
            }),
          ]
        : []),
      project("lab", ["test/lab/**/*.lab.test.ts"], {
        ...fleets,
        setupFiles: ["./test/lab/keep-failed-logs.ts"],
        // Most checks start kubectl, which would take the processor from what they wait for.
        expect: { poll: { timeout: 20_000, interval: 500 } },
        testTimeout: 600_000,
        hookTimeout: 300_000,
      }),
      // Minutes long, so on request only: scripts/test --install.
      ...(process.env["BRAMBLE_TEST_INSTALL"] === "1"
        ? [
            project("install", ["test/install/**/*.install.test.ts"], {
              // Commands in the Debian systems inherit these variables, and would leave a compile cache there.
              env: {},
              fileParallelism: false,
              testTimeout: 600_000,
              hookTimeout: 1_200_000,
            }),
          ]
        : []),
    ]),
  },
});
