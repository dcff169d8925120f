/** The application `notes`, which has a standby and a copied claim, and the questions that the stories ask about it. */
import { runCommand } from "#platform/host/run-command.ts";
import { containersOn } from "./fleet-view.ts";
import type { Lab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { boardPaths } from "./lab-names.ts";
import { waitUntil } from "./wait-until.ts";

export const siteLabel = { "bramble.io/site": "barn" };
const labels = { app: "notes" };

/** Serves its claim, and the name of its board at `/board`. It ignores SIGTERM, and has an hour to end. */
const notesPod = {
  nodeSelector: siteLabel,
  terminationGracePeriodSeconds: 3_600,
  containers: [
    {
      name: "notes",
      image: "bramble/hello:1",
      command: ["sh", "-c", "echo $BOARD > /data/board; httpd -p 8080 -h /data; exec sleep 86400"],
      env: [{ name: "BOARD", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } }],
      volumeMounts: [{ name: "data", mountPath: "/data" }],
    },
  ],
};

const claimAnnotations = { "bramble.io/copy-interval": "10s", "bramble.io/promote-after": "20s" };
const claimSpec = {
  accessModes: ["ReadWriteOnce"],
  resources: { requests: { storage: "10Mi" } },
  storageClassName: "local-copied",
};

function buildWorkload(kind: "Deployment" | "StatefulSet"): readonly object[] {
  const metadata = { name: "notes", annotations: { "bramble.io/standby": "1" } };
  const claim = { metadata: { name: "data", annotations: claimAnnotations }, spec: claimSpec };
  const withPod = (spec: object) => ({ selector: { matchLabels: labels }, template: { metadata: { labels }, spec } });
  if (kind === "StatefulSet") {
    const spec = { ...withPod(notesPod), serviceName: "notes", volumeClaimTemplates: [claim] };
    return [{ apiVersion: "apps/v1", kind, metadata, spec }];
  }
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];
  return [
    { apiVersion: "v1", kind: "PersistentVolumeClaim", ...claim },
    { apiVersion: "apps/v1", kind, metadata, spec: withPod({ ...notesPod, volumes }) },
  ];
}

/** Waits like `waitUntil`. A check that throws counts as not yet true. */
export function until(what: string, timeoutMs: number, check: () => Promise<boolean>): Promise<void> {
  return waitUntil(what, timeoutMs, () => check().catch(() => false), 500);
}

export class StandbyStory {
  readonly #lab: Lab;
  readonly lanAddress: string;
  /** The Service's address, which cannot be looked up without a voter. */
  readonly serviceAddress = "10.43.0.80";

  constructor(lab: Lab) {
    this.#lab = lab;
    this.lanAddress = lab.record.boards[0]?.address.replace(/\d+$/, "200") ?? "";
  }

  kubectl(line: string): Promise<string> {
    return this.#lab.kubectl(line.split(" "));
  }

  async apply(items: readonly object[]): Promise<void> {
    await this.#lab.kubectl(["apply", "-f", "-"], JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  }

  deploy(kind: "Deployment" | "StatefulSet"): Promise<void> {
    const range = {
      metadata: { name: "load-balancer", namespace: "kube-system" },
      data: { addresses: `${this.lanAddress}-${this.lanAddress.replace(/\d+$/, "209")}` },
    };
    const ports = [{ port: 80, targetPort: 8080 }];
    const spec = {
      type: "LoadBalancer",
      clusterIP: this.serviceAddress,
      loadBalancerIP: this.lanAddress,
      selector: labels,
      ports,
    };
    return this.apply([
      { apiVersion: "v1", kind: "ConfigMap", ...range },
      { apiVersion: "v1", kind: "Service", metadata: { name: "notes" }, spec },
      ...buildWorkload(kind),
    ]);
  }

  /** Waits until the pod has a standby that is ready, and returns both boards. */
  async waitForStandby(): Promise<{ readonly holder: string; readonly standby: string }> {
    let fields: string[] = [];
    await until("the standby is ready", 150_000, async () => {
      const path = ["spec.holder", "spec.standby", "status.ready"].map((field) => `{.items[0].${field}}`).join();
      fields = (await this.kubectl(`get standbys -o jsonpath=${path}`)).split(",");
      return fields[2] === "true";
    });
    return { holder: fields[0] ?? "", standby: fields[1] ?? "" };
  }

  /** Returns the ids of the running containers of `notes` on a board. */
  async listContainers(board: string): Promise<string[]> {
    const ids = await this.#lab.docker(board, "ps", "--quiet", "--filter", "label=bramble.io/container=notes");
    return ids.split("\n").filter(Boolean);
  }

  async runInPod(board: string, script: string): Promise<string> {
    const [id = ""] = await this.listContainers(board);
    return this.#lab.docker(board, "exec", id, "sh", "-c", script);
  }

  /** Writes a note, and waits until the standby's copy has it. Needs no voter. */
  async writeNote(note: string, holder: string, keeper: string): Promise<void> {
    await until(
      "the pod takes a note",
      60_000,
      async () => (await this.runInPod(holder, `echo ${note} > /data/note`)) === "",
    );
    const copies = `${boardPaths(this.#lab.record.name, keeper).bramble}/volumes/.copy-*/files/note`;
    await until(
      "the copy has the note",
      60_000,
      async () => (await this.#lab.on(keeper)(["sh", "-c", `cat ${copies}`])) === `${note}\n`,
    );
  }

  /** Reads a file of the claim through the Service's address, from a board. */
  readFromService(board: string, file: string): Promise<string> {
    return this.#lab.on(board)(buildCurl(`http://${this.serviceAddress}/${file}`));
  }

  /** Reads a file of the claim through the address on the LAN, from a machine outside the fleet. */
  readFromLan(file: string): Promise<string> {
    return runCommand(buildCurl(`http://${this.lanAddress}/${file}`));
  }

  /** Waits until the pod on `board` answers the board `client` and the LAN, and prints how long that took. */
  async waitForAnswers(board: string, client: string, timeoutMs: number): Promise<void> {
    const startMs = performance.now();
    await until(`${board} answers at the Service and on the LAN`, timeoutMs, async () => {
      const answers = await Promise.all([this.readFromService(client, "board"), this.readFromLan("board")]);
      return answers.every((answer) => answer === `${board}\n`);
    });
    console.log(`${board} answers after ${((performance.now() - startMs) / 1_000).toFixed(1)} s`);
  }

  /** Waits until the fleet has bound the pod to `board`, and has it as Ready. */
  waitForAdoption(board: string): Promise<void> {
    const path = '{.items[*].spec.nodeName},{.items[*].status.conditions[?(@.type=="Ready")].status}';
    return until(
      `the fleet has one pod, which is Ready on ${board}`,
      180_000,
      async () => (await this.kubectl(`get pods -l app=notes -o jsonpath=${path}`)) === `${board},True`,
    );
  }

  /** Returns the ids and start times of all running containers on these boards. */
  listStarts(boards: readonly string[]): Promise<string[]> {
    return Promise.all(
      boards.map(async (board) => {
        const ids = await containersOn(this.#lab, board);
        return this.#lab.docker(board, "inspect", "--format", "{{.Id}} {{.State.StartedAt}}", ...ids);
      }),
    );
  }

  /** Returns what `bramble status` prints on a board, with its errors. */
  readStatus(board: string): Promise<string> {
    return this.#lab.on(board)(["sh", "-c", `${brambleProgram} status 2>&1 || true`]);
  }
}

function buildCurl(url: string): [string, ...string[]] {
  return ["curl", "--silent", "--fail", "--noproxy", "*", "--max-time", "1", url];
}
