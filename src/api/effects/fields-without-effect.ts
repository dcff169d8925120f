import { hostWideSysctls } from "../kinds/pod-sysctls.ts";
import { persistentNetworkVolumeSources, podNetworkVolumeSources } from "../kinds/volume-network.ts";
import { definitionPrefix, isPlainObject } from "../meta/schema.ts";
/** The fields that the API accepts and that have no effect yet. */

/** The objects that enclose a value, innermost first. */
export type Around = readonly Readonly<Record<string, unknown>>[];

export interface WithoutEffect {
  /** A short description of the actual behavior, used as the end of the warning. */
  readonly instead: string;
  /** Values that match the actual behavior, and so cause no warning. */
  readonly except?: readonly unknown[];
  /** Limits the warning to some values: `holds` tests a value, and `when` describes the condition. */
  readonly only?: {
    readonly when: string;
    holds(value: unknown, around: Around): boolean;
  };
}

/** Fields without effect, keyed by OpenAPI definition name and then by field name. */
export type FieldsWithoutEffect = Readonly<Record<string, Readonly<Record<string, WithoutEffect>>>>;

const { core, discovery, flowcontrol, networking, storage } = definitionPrefix;

const noLabels = "boards run without SELinux";

/** Fields of pods, and of the templates that pods are created from. */
const podFields: FieldsWithoutEffect = {
  [`${core}.PodSpec`]: {
    hostUsers: { instead: "the engine gives all containers the board's user ids", except: [true] },
    resourceClaims: { instead: "the engine has no drivers that give out devices" },
  },
  [`${core}.Container`]: {
    restartPolicy: { instead: "the pod's restartPolicy decides", except: ["Always"] },
    restartPolicyRules: { instead: "the pod's restartPolicy decides" },
  },
  [`${core}.EphemeralContainer`]: {
    restartPolicy: { instead: "such a container is never restarted", except: ["Never"] },
    restartPolicyRules: { instead: "such a container is never restarted" },
  },
  [`${core}.PodOS`]: { name: { instead: "boards run Linux", except: ["linux"] } },
  [`${core}.PodSecurityContext`]: {
    seLinuxOptions: { instead: noLabels },
    supplementalGroupsPolicy: { instead: "the engine adds the groups of the image", except: ["Merge"] },
    sysctls: {
      instead: "boards refuse the pod, because the parameter belongs to the whole board",
      only: { when: "of the whole board", holds: (value, [, spec]) => hostWideSysctls(value, spec ?? {}).length > 0 },
    },
    seLinuxChangePolicy: { instead: noLabels },
  },
  [`${core}.ResourceRequirements`]: {
    claims: { instead: "the engine has no drivers that give out devices" },
  },
  [`${core}.SecurityContext`]: { seLinuxOptions: { instead: noLabels } },
};

const unserved: WithoutEffect = { instead: "boards have no driver for such volumes, so pods with one do not start" };
const unservedSources = ({ nfs: _, ...sources }: Readonly<Record<string, unknown>>) =>
  Object.fromEntries(Object.keys(sources).map((source) => [source, unserved]));

const noClasses = "volumes have no attributes to change";

const noSnapshots: WithoutEffect = {
  instead: "the claim stays Pending, because only claims can be copied; see `bramble volume restore`",
  only: {
    when: "of another kind than PersistentVolumeClaim",
    holds: (value) => isPlainObject(value) && value["kind"] !== "PersistentVolumeClaim",
  },
};

const noDrivers: WithoutEffect = { instead: "boards run no CSI drivers" };
const samePriority: WithoutEffect = { instead: "all requests to the API have the same priority" };

/** Fields of volumes, Services and workloads. */
const otherFields: FieldsWithoutEffect = {
  [`${core}.Volume`]: unservedSources(podNetworkVolumeSources),
  [`${core}.EmptyDirVolumeSource`]: {
    medium: {
      instead: "the directory is on the board's disk",
      only: { when: "other than `Memory`", holds: (value) => value !== "" && value !== "Memory" },
    },
  },
  [`${core}.VolumeProjection`]: {
    clusterTrustBundle: { instead: "the fleet has no such objects, so the pods do not start" },
    podCertificate: { instead: "the fleet issues no such certificates, so the volume lacks these files" },
  },
  [`${core}.PersistentVolumeSpec`]: {
    ...unservedSources(persistentNetworkVolumeSources),
    mountOptions: {
      instead: "the path is used as it is",
      only: { when: "with `hostPath`", holds: (_, [spec]) => spec?.["hostPath"] !== undefined },
    },
    persistentVolumeReclaimPolicy: {
      instead: "the volume keeps its data, and serves no other claim",
      only: {
        when: "with the value `Recycle`, for `volumeMode: Block`",
        holds: (value, [spec]) => value === "Recycle" && spec?.["volumeMode"] === "Block",
      },
    },
    volumeAttributesClassName: { instead: noClasses },
  },
  [`${core}.PersistentVolumeClaimSpec`]: {
    dataSource: noSnapshots,
    dataSourceRef: noSnapshots,
    volumeAttributesClassName: { instead: noClasses },
  },
  [`${core}.ServiceSpec`]: {
    trafficDistribution: { instead: "all endpoints are used alike" },
  },
  [`${flowcontrol}.FlowSchema`]: { spec: samePriority },
  [`${flowcontrol}.PriorityLevelConfiguration`]: { spec: samePriority },
  [`${storage}.CSIDriver`]: { spec: noDrivers },
  [`${storage}.CSINode`]: { spec: noDrivers },
  [`${storage}.CSIStorageCapacity`]: { storageClassName: noDrivers },
  [`${storage}.VolumeAttachment`]: { spec: noDrivers },
  [`${storage}.VolumeAttributesClass`]: { parameters: { instead: noClasses } },
  [`${networking}.IPAddress`]: { spec: { instead: "a Service may still get this address" } },
  [`${networking}.ServiceCIDR`]: {
    spec: { instead: "Services get addresses of the range that `bramble init` was given" },
  },
  [`${discovery}.Endpoint`]: { hints: { instead: "all endpoints are used alike" } },
};

export const fieldsWithoutEffect: FieldsWithoutEffect = { ...podFields, ...otherFields };
