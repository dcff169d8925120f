/** Fills in the form from the objects that the form of release 0.7.0 has made, as they are now. */
import { z } from "zod";
import { textOfBase64 } from "#api/meta/base64.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { unescapeDollars } from "#api/rules/template-containers.ts";
import { toKubernetesName } from "#capabilities/compose/contract/convert/conversion.ts";
import { findPodSpec, readBoardChoice } from "#capabilities/deploy/contract/change-placement.ts";
import { asKeys, toLiteral } from "#capabilities/deploy/contract/compose-data.ts";
import type { ImageForm, VariableRow } from "#capabilities/deploy/contract/image-form.ts";
import { readService, toGibibytes } from "#capabilities/deploy/contract/read-service.ts";
import { devicePrefix } from "#capabilities/devices/contract/device-names.ts";
import { variantBaseName } from "#capabilities/rollouts/contract/values/variant.ts";
import { sameJson } from "#lib/same-json.ts";
import { buildFormLabels } from "../contract/form-labels.ts";

const texts = z.record(z.string(), z.string());
const reference = z.strictObject({ name: z.string() });
/** A text in which the board expands nothing. */
const literal = z.string().transform(unescapeDollars).pipe(z.string());
const portSchema = z.object({ containerPort: z.number(), protocol: z.enum(["TCP", "UDP"]).default("TCP") });

/** These schemas are strict, because a field that somebody has added since would be lost. */
const containerPortSchema = portSchema.extend({ hostPort: z.number().optional() }).strict();
const containerSchema = z.strictObject({
  name: z.string(),
  image: z.string(),
  args: z.array(literal).default([]),
  ports: z.array(containerPortSchema).default([]),
  env: z.array(z.strictObject({ name: z.string(), value: literal.default("") })).default([]),
  envFrom: z.array(z.strictObject({ configMapRef: reference.optional(), secretRef: reference.optional() })).default([]),
  volumeMounts: z.array(z.strictObject({ name: z.literal("data"), mountPath: z.string() })).default([]),
  resources: z
    .strictObject({ limits: z.record(z.string().startsWith(devicePrefix), z.literal("1")).default({}) })
    .prefault({}),
  imagePullPolicy: z.string().optional(),
  terminationMessagePath: z.literal("/dev/termination-log").optional(),
  terminationMessagePolicy: z.literal("File").optional(),
});
const podSchema = z.strictObject({
  containers: z.tuple([containerSchema]),
  volumes: z.tuple([z.object({ persistentVolumeClaim: z.strictObject({ claimName: z.string() }) })]).optional(),
  hostNetwork: z.boolean().optional(),
  nodeSelector: texts.optional(),
  affinity: z
    .strictObject({ nodeAffinity: z.strictObject({ requiredDuringSchedulingIgnoredDuringExecution: z.unknown() }) })
    .optional(),
  enableServiceLinks: z.literal(false),
  dnsPolicy: z.string().startsWith("ClusterFirst").optional(),
  restartPolicy: z.string().optional(),
  schedulerName: z.literal("default-scheduler").optional(),
  securityContext: z.strictObject({}).optional(),
  terminationGracePeriodSeconds: z.number().default(30),
});
const workloadSchema = z.object({
  replicas: z.number().default(1),
  template: z.object({ metadata: z.object({ labels: texts, annotations: texts.default({}) }), spec: podSchema }),
});
const serviceSchema = z.object({
  type: z.enum(["LoadBalancer", "ClusterIP"]).default("ClusterIP"),
  externalTrafficPolicy: z.string().optional(),
  ports: z.array(portSchema.pick({ protocol: true }).extend({ port: z.number(), targetPort: z.number() })),
});
const claimSchema = z.object({ resources: z.object({ requests: z.object({ storage: z.string() }) }) });

/** `others` are the namespace's Services, ConfigMaps, Secrets and claims. Returns the reason if the form cannot show it. */
export function readForm(workload: PlainObject, others: readonly PlainObject[]): ImageForm | string {
  const { name = "", namespace = "" } = workload.metadata;
  const kind = workload.kind === "DaemonSet" ? "DaemonSet" : "Deployment";
  const find = (wanted: string, called = name) =>
    others.find((each) => each.kind === wanted && each.metadata.name === called);
  const spec = workloadSchema.safeParse(workload["spec"]).data;
  const boards = readBoardChoice(findPodSpec(workload["spec"]), kind);
  const service = serviceSchema.optional().safeParse(find("Service")?.["spec"]);
  if (toKubernetesName(name) !== name) return "its name is too long for a Compose service";
  if (spec === undefined || boards === undefined || !service.success)
    return "it has settings that the form does not know";
  if (others.some(({ metadata }) => variantBaseName({ metadata: { name, labels: metadata.labels } }) === name))
    return "it has values for single boards";
  const pod = spec.template.spec;
  const [container] = pod.containers;
  if (!pod.hostNetwork && container.ports.some(({ hostPort }) => hostPort !== undefined)) return "it has a host port";
  if (!sameJson(spec.template.metadata.labels, buildFormLabels(name))) return "its pods have further labels";
  if (kind === "Deployment" && service.data?.externalTrafficPolicy === "Local")
    return "its Service has the externalTrafficPolicy Local";
  const variables = readVariables(container, name, find);
  if (variables === undefined) return "some of its variables cannot be read";
  const claimName = pod.volumes?.[0].persistentVolumeClaim.claimName ?? "";
  const claim = claimSchema.safeParse(find("PersistentVolumeClaim", claimName)?.["spec"]).data;
  if (claimName !== "" && kind === "DaemonSet") return "Compose would replace its claim by one on each board";
  if (claimName !== "" && (claim === undefined || toKubernetesName(claimName) !== claimName))
    return "its claim cannot be read";
  const isPublished = service.data?.type === "LoadBalancer" && !pod.hostNetwork;
  const ports =
    service.data?.ports ?? container.ports.map((each) => ({ ...each, port: 0, targetPort: each.containerPort }));
  const form = readService(name, {
    image: container.image,
    command: container.args.length === 0 ? undefined : container.args.map(toLiteral),
    network_mode: pod.hostNetwork ? "host" : undefined,
    [isPublished ? "ports" : "expose"]: ports.map(
      ({ port, targetPort, protocol }) => `${isPublished ? `${port}:` : ""}${targetPort}/${protocol}`,
    ),
    labels: readLabels(spec.template.metadata.annotations, Object.keys(container.resources.limits)),
    deploy: spec.replicas > 1 ? { replicas: spec.replicas } : undefined,
    // These two keep what Kubernetes' defaults have given the application. Compose has other ones.
    pull_policy: container.imagePullPolicy === "IfNotPresent" ? undefined : container.imagePullPolicy?.toLowerCase(),
    stop_grace_period: `${pod.terminationGracePeriodSeconds}s`,
  });
  const gibibytes = toGibibytes(claim?.resources.requests.storage);
  const folders = container.volumeMounts.map(({ mountPath }) => ({ path: mountPath, source: claimName, gibibytes }));
  return { ...form, ...boards, kind, namespace, variables, folders };
}

/** Returns undefined if a variable comes from an object that is missing, or is not the application's own. */
function readVariables(
  { env, envFrom }: z.infer<typeof containerSchema>,
  name: string,
  find: (kind: string) => PlainObject | undefined,
): readonly VariableRow[] | undefined {
  const rows: VariableRow[] = [];
  for (const { configMapRef, secretRef } of envFrom) {
    const isSecret = secretRef !== undefined;
    const object = find(isSecret ? "Secret" : "ConfigMap");
    if (object === undefined || (secretRef ?? configMapRef)?.name !== name) return undefined;
    for (const [key, text] of Object.entries(asKeys(object["data"])))
      rows.push({ name: key, value: isSecret ? textOfBase64(String(text)) : String(text), isSecret });
  }
  rows.push(...env.map((variable) => ({ ...variable, isSecret: false })));
  return [...new Map(rows.map((row) => [row.name, row])).values()];
}

function readLabels(annotations: Readonly<Record<string, string>>, devices: readonly string[]): Record<string, string> {
  const kept = Object.entries(annotations).filter(([key]) => key !== "kubectl.kubernetes.io/restartedAt");
  return Object.fromEntries([...devices.map((key) => [key, ""]), ...kept.map(([key, text]) => [key, toLiteral(text)])]);
}
