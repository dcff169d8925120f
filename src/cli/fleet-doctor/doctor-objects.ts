/** Builds the test objects of one `bramble doctor --fleet` run. All but the StorageClass are in its namespace. Pure. */
import { type Namespace, namespaceResource } from "#api/kinds/namespace.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { type Service, serviceResource } from "#api/kinds/service.ts";
import { type StorageClass, storageClassResource } from "#api/kinds/storage/storage-class.ts";
import { localProvisioner } from "#api/volume-names.ts";
import { clientProgram, greetingPort, serverProgram, transferPort, volumeProgram } from "./pod-programs.ts";

/** The label on a run's namespace and storage class, which have the same name. */
export const doctorLabel = "bramble.io/doctor";
export const runPrefix = "bramble-doctor-";
/** The pause image, the only one that every board has. The test pods mount their programs from the board. */
export const podImage = "bramble/pause:1";
/** The timeout of one try; each test gets two. It is longer than the DNS server's wait for one dead resolver. */
export const trySeconds = 4;
const resultsPath = "/dev/termination-log";
/** The label by which the doctor's Services select its test pods. */
const podLabel = "bramble.io/doctor-pod";
const nobody = 65_534;

/** A board to be tested, with the settings for its test pods. */
export interface Place {
  readonly namespace: string;
  readonly board: string;
  /** The board's number. Test objects are named after it, because the board's name may be too long. */
  readonly index: number;
  readonly architecture: string;
  /** After this time a pod ends by itself, in case the command was killed. */
  readonly lifeSeconds: number;
}

export function buildTestNamespace(name: string): Namespace {
  // Stricter Pod Security levels forbid hostPath volumes.
  const labels = { [doctorLabel]: "true", "pod-security.kubernetes.io/enforce": "privileged" };
  return namespaceResource.schema.parse({ apiVersion: "v1", kind: "Namespace", metadata: { name, labels } });
}

/** Builds the run's own StorageClass. An existing class might bind a user's volume, or leave the test volume behind. */
export function buildStorageClass({ metadata: { name, uid } }: Namespace): StorageClass {
  const ownerReferences = [{ apiVersion: "v1", kind: "Namespace", name, uid }];
  return storageClassResource.schema.parse({
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name, labels: { [doctorLabel]: "true" }, ownerReferences },
    provisioner: localProvisioner,
    reclaimPolicy: "Delete",
    volumeBindingMode: "WaitForFirstConsumer",
  });
}

export function objectName(role: "server" | "client" | "volume", { index }: Place): string {
  return `${role}-${index}`;
}

export function serverPod(place: Place): Pod {
  return perlPod(place, objectName("server", place), serverProgram, [place.board, greetingPort, transferPort]);
}

/** Builds the pod that runs the network tests. `attempts` are the arguments of `clientProgram`. */
export function clientPod(place: Place, attempts: readonly string[]): Pod {
  return perlPod(place, objectName("client", place), clientProgram, [resultsPath, trySeconds, ...attempts]);
}

/** Builds the pod that tests a volume. It is separate, so that a broken disk does not hide the network results. */
export function volumePod(place: Place): Pod {
  const name = objectName("volume", place);
  return perlPod(place, name, volumeProgram, ["/data"], name);
}

export function buildTestClaim(place: Place): PersistentVolumeClaim {
  const { namespace } = place;
  return persistentVolumeClaimResource.schema.parse({
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: objectName("volume", place), namespace },
    spec: { accessModes: ["ReadWriteOnce"], storageClassName: namespace, resources: { requests: { storage: "1Mi" } } },
  });
}

/** Builds a Service that selects only this board's server pod, so that the path of each connection is known. */
export function buildService(place: Place): Service {
  const name = objectName("server", place);
  return serviceResource.schema.parse({
    apiVersion: "v1",
    kind: "Service",
    metadata: { name, namespace: place.namespace },
    spec: { type: "NodePort", selector: { [podLabel]: name }, ports: [{ port: greetingPort }] },
  });
}

function perlPod(place: Place, name: string, program: string, args: readonly (string | number)[], claim?: string): Pod {
  // Mount /lib64 only on x86-64: the other two architectures have their dynamic loader in /lib.
  const directories = ["usr", "lib", ...(place.architecture === "amd64" ? ["lib64"] : [])];
  const container = {
    name: "doctor",
    image: podImage,
    imagePullPolicy: "Never",
    // In a container's command, `$$` stands for `$`.
    command: ["/usr/bin/perl", "-e", program, "--", ...args].map((word) => `${word}`.replaceAll("$", () => "$$")),
    terminationMessagePath: resultsPath,
    terminationMessagePolicy: "FallbackToLogsOnError",
    // A request of 0 lets the pod fit on a full board. The limit allows for 35 client processes of 1 MB each.
    resources: { requests: { memory: "0" }, limits: { memory: "64Mi" } },
    securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
    volumeMounts: [
      ...directories.map((directory) => ({ name: directory, mountPath: `/${directory}`, readOnly: true })),
      ...(claim === undefined ? [] : [{ name: "data", mountPath: "/data" }]),
    ],
  };
  const spec = {
    // Bypasses the scheduler, so the pod also runs on a cordoned board.
    nodeName: place.board,
    tolerations: [{ operator: "Exists" }],
    restartPolicy: "Never",
    activeDeadlineSeconds: place.lifeSeconds,
    terminationGracePeriodSeconds: 2,
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    securityContext: { runAsUser: nobody, runAsGroup: nobody, fsGroup: nobody },
    containers: [container],
    volumes: [
      ...directories.map((directory) => ({ name: directory, hostPath: { path: `/${directory}`, type: "Directory" } })),
      ...(claim === undefined ? [] : [{ name: "data", persistentVolumeClaim: { claimName: claim } }]),
    ],
  };
  const metadata = { name, namespace: place.namespace, labels: { [podLabel]: name } };
  return podResource.schema.parse({ apiVersion: "v1", kind: "Pod", metadata, spec });
}
