/** Which boards may run a pod, and which pods must stay together on the board with their data. */

import { boardClaimName } from "#api/rules/applications/board-claim.ts";
import { type LabelRequirement, matchesRequirement } from "#api/selectors/label-selector.ts";
import { labelKey, labelValue } from "#api/validation/names.ts";
import { hostnameLabel, nodesAnnotation, parseSelection } from "#capabilities/rollouts/contract/values/variant.ts";
import { hashName } from "#lib/hash-name.ts";
import { isWithin } from "#lib/is-within.ts";
import { ownValue } from "#lib/own-value.ts";
import { appNameLabel } from "../annotations.ts";
import type { Value } from "../value.ts";
import { type Conversion, type Fields, omitIfEmpty } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";
import { addClaim } from "./mounts.ts";

interface Rule {
  readonly key: string;
  readonly operator: LabelRequirement["operator"];
  readonly values?: readonly string[];
  readonly from: Value;
}

export interface Placement {
  readonly rules: readonly Rule[];
  /** Whether the pod is tied to one board: by the board's name, or because services reach each other at localhost. */
  readonly isFixed: boolean;
  /** The board to use if the rules and the data allow it. */
  readonly preferredBoard?: string | undefined;
}

const systemLabel = "kubernetes.io/os";
const nodeLabels: Readonly<Record<string, string>> = {
  "node.hostname": hostnameLabel,
  "node.platform.arch": "kubernetes.io/arch",
  "node.platform.os": systemLabel,
};

function normalizeArchitecture(name: string): string {
  return ownValue({ x86_64: "amd64", aarch64: "arm64", armv7l: "arm", armhf: "arm" }, name) ?? name;
}

/**
 * Decides which boards may run each pod. Pods that must share a board all list the claims of their whole group, even
 * unmounted ones. So the first pod goes to the board with the group's data, and the others follow.
 */
export function placePods(pods: readonly DraftPod[], conversion: Conversion): ReadonlyMap<DraftPod, Placement> {
  const placements = new Map<DraftPod, Placement>();
  for (const group of groupPodsSharingBoard(pods)) {
    const rules = group.flatMap((pod) =>
      pod.services.flatMap((service) => [...readPlacementRules(service, conversion), ...readBoardSelector(service)]),
    );
    const paths = group.flatMap((pod) => (pod.isGlobal ? [] : [...pod.dataPaths]));
    const { board } = conversion.options;
    const [first] = paths;
    const bound = group.find((pod) => pod.namesBoardsOwn && !pod.isGlobal);
    const from = first?.[1] ?? bound?.main;
    if (board !== undefined && from !== undefined)
      rules.push({ key: hostnameLabel, operator: "In", values: [board], from });
    const unique = [...new Map(rules.map((rule) => [formatRule(rule), rule])).values()];
    refuseContradictions(unique);
    const isNamed = unique.some((rule) => rule.key === hostnameLabel && isEquality(rule));
    const claims = new Set(group.flatMap((pod) => [...pod.claims]));
    if (!isNamed && (first !== undefined || (group.length > 1 && group.some((pod) => pod.meetsAtLocalhost)))) {
      const claim = [
        boardClaimName,
        ...(unique.length > 0 ? [hashName(unique.map(formatRule).sort().join())] : []),
      ].join("-");
      addClaim(claim, "the board's paths", from ?? conversion.project.model, conversion);
      claims.add(claim);
      // Other projects may share this claim: it is empty, and serves only to keep pods on one board.
      conversion.shared.set(claim, { name: claim, isExternal: true });
      if (first !== undefined)
        conversion.note(
          first[1],
          `${first[0]} is a path of the board that first runs the service, which then stays there: choose the board with "node.hostname == BOARD" in deploy.placement.constraints, or with \`bramble apply --board\``,
        );
    }
    const preferredBoard = !isNamed && group.some(isServerOfOneBoard) ? board : undefined;
    for (const pod of group) {
      if (!isNamed) for (const claim of [...claims].sort()) pod.addClaim(claim);
      placements.set(pod, { rules: unique, isFixed: isNamed || pod.meetsAtLocalhost, preferredBoard });
    }
  }
  return placements;
}

/** Whether clients look for the pod at one board. A pod sees a client's address only if it runs on the board that was asked. */
function isServerOfOneBoard(pod: DraftPod): boolean {
  return (pod.hasPublishedPorts || pod.isOnHostNetwork) && !pod.isGlobal && pod.replicas <= 1;
}

function groupPodsSharingBoard(pods: readonly DraftPod[]): DraftPod[][] {
  const hasCommon = (one: ReadonlySet<string>, other: ReadonlySet<string>) =>
    one.values().some((item) => other.has(item));
  const mustShareBoard = (one: DraftPod, other: DraftPod) =>
    !(one.isGlobal || other.isGlobal) &&
    (hasCommon(one.claims, other.claims) ||
      (one.meetsAtLocalhost && other.meetsAtLocalhost) ||
      one.dataPaths
        .keys()
        .some((path) => other.dataPaths.keys().some((second) => isWithin(second, path) || isWithin(path, second))));
  const left = new Set(pods);
  const groups: DraftPod[][] = [];
  for (const start of left) {
    const group = [start];
    left.delete(start);
    for (const member of group)
      group.push(...[...left].filter((other) => mustShareBoard(member, other) && left.delete(other)));
    groups.push(group);
  }
  return groups;
}

function formatRule({ key, operator, values }: Rule): string {
  return `${key} ${operator} ${values?.join() ?? ""}`;
}

function isEquality({ operator, values }: Rule): boolean {
  return operator === "In" && values?.length === 1;
}

/** Constraints cannot say "one of these boards". A label selector under `deploy.labels` can. */
function readBoardSelector(service: Value): Rule[] {
  const from = service.get("deploy", "labels", nodesAnnotation);
  if (from === undefined) return [];
  const selection = parseSelection(from.text());
  if ("mistake" in selection)
    throw from.error(`${nodesAnnotation} is ${from.quotedText()}: write a selector such as "room in (shed, attic)"`);
  return selection.requirements.map(({ values, ...rule }) => ({ ...rule, ...(values.length > 0 && { values }), from }));
}

function refuseContradictions(rules: readonly Rule[]): void {
  const wanted = rules.filter(isEquality);
  for (const rule of wanted) {
    const other = wanted.find(({ key }) => key === rule.key);
    if (other !== undefined && other !== rule)
      throw rule.from.error(
        `this needs a board with ${rule.key}=${rule.values?.[0]}, but ${other.from.at.file}:${other.from.at.line} one with ${other.values?.[0]}, and services that share data run on one board: change one of them`,
      );
  }
}

function listConstraints(service: Value): readonly Value[] {
  return service.get("deploy", "placement")?.itemsAt("constraints") ?? [];
}

/** Returns undefined for a constraint that boards cannot be compared with. */
function parseConstraint(from: Value): Rule | undefined {
  const [, name = "", sign, value = ""] = /^\s*([\w./-]+)\s*([=!]=)\s*(.*)$/.exec(from.text().trim()) ?? [];
  if (name === "node.role")
    return {
      key: "node-role.kubernetes.io/voter",
      operator: (value === "manager") === (sign === "==") ? "Exists" : "DoesNotExist",
      from,
    };
  const key = ownValue(nodeLabels, name) ?? /^node\.labels\.(.+)/.exec(name)?.[1];
  if (key === undefined || labelKey(key) !== undefined || labelValue(value) !== undefined) return undefined;
  return {
    key,
    operator: sign === "==" ? "In" : "NotIn",
    values: [name.endsWith(".arch") ? normalizeArchitecture(value) : value],
    from,
  };
}

/**
 * Lists the conditions by which the file keeps a pod to some boards. `platform` only describes the image, and every board
 * has Linux, so those are left out.
 */
export function listBoardRequirements({ services }: DraftPod): LabelRequirement[] {
  return services
    .flatMap((service) => [
      ...listConstraints(service).flatMap((from) => parseConstraint(from) ?? []),
      ...readBoardSelector(service),
    ])
    .map(({ key, operator, values = [] }) => ({ key, operator, values }))
    .filter((rule) => rule.key !== systemLabel || !matchesRequirement(rule, { [systemLabel]: "linux" }));
}

function readPlacementRules(service: Value, conversion: Conversion): Rule[] {
  const platform = service.get("platform");
  const architecture = platform?.text().split("/")[1];
  const rules = listConstraints(service).map((from) => {
    const rule = parseConstraint(from);
    if (rule !== undefined) return rule;
    throw from.error(
      `the constraint ${from.quotedText()} cannot be met: compare node.hostname, node.role, node.platform.arch or node.labels.NAME with == or !=`,
    );
  });
  if (platform === undefined || !architecture) return rules;
  // An arm64 board also runs images for arm.
  if (normalizeArchitecture(architecture) === "arm") {
    conversion.note(
      platform,
      "platform has no effect: boards take the build that suits them best, so name the image by its digest if it must be this one",
    );
    return rules;
  }
  return [
    ...rules,
    { key: "kubernetes.io/arch", operator: "In", values: [normalizeArchitecture(architecture)], from: platform },
  ];
}

/** Prefers a board without requiring it, so that a service can follow its claims, and outlive the board. */
function buildBoardPreference(board: string): Fields[] {
  return [{ weight: 100, preference: { matchExpressions: [{ key: hostnameLabel, operator: "In", values: [board] }] } }];
}

export function placementFields(pod: DraftPod, { rules, preferredBoard }: Placement, conversion: Conversion): Fields {
  const matchExpressions = omitIfEmpty(rules.filter((rule) => !isEquality(rule)).map(({ from: _, ...rule }) => rule));
  const placement = pod.main.get("deploy", "placement");
  const labelSelector = { matchLabels: { [appNameLabel]: pod.name } };
  const most = placement?.get("max_replicas_per_node");
  if (most !== undefined && most.asCount() > 1)
    conversion.note(
      most,
      "max_replicas_per_node has an effect only if it is 1: replicas are spread over the boards anyway",
    );
  const spread = (placement?.itemsAt("preferences") ?? []).map((each) =>
    each
      .getRequired("spread")
      .text()
      .replace(/^node\.labels\./, ""),
  );
  return {
    nodeSelector: omitIfEmpty(
      Object.fromEntries(rules.filter(isEquality).map(({ key, values }) => [key, values?.[0]])),
    ),
    affinity: omitIfEmpty({
      nodeAffinity: omitIfEmpty({
        requiredDuringSchedulingIgnoredDuringExecution: matchExpressions && {
          nodeSelectorTerms: [{ matchExpressions }],
        },
        preferredDuringSchedulingIgnoredDuringExecution: preferredBoard && buildBoardPreference(preferredBoard),
      }),
      podAntiAffinity:
        most?.asCount() === 1
          ? { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: hostnameLabel, labelSelector }] }
          : undefined,
    }),
    topologySpreadConstraints: omitIfEmpty(
      spread.map((topologyKey) => ({ maxSkew: 1, topologyKey, whenUnsatisfiable: "ScheduleAnyway", labelSelector })),
    ),
  };
}
