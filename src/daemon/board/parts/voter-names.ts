/** Spreads the voters' further names: a voter reports its own, and every board keeps those of all voters. */
import { serverNamesAnnotation } from "#api/mesh-annotations.ts";
import { parseEndpoint } from "#lib/endpoint.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { PartLoop } from "#lib/parts/part-loop.ts";
import { sameJson } from "#lib/same-json.ts";
import type { MeshNode } from "#network/render/mesh.ts";
import { type ContextFor, definePart, type RunningPart } from "#platform/board/board-part.ts";
import { nodesOfSlice, votersOfSlice } from "#platform/board/read-slice.ts";
import { listNamedEndpoints } from "#platform/host/voter-names.ts";
import { namedVotersFeed, voterNamesFeed } from "../board-services.ts";

/** The most names that a board tries for each voter. A name that leads nowhere delays the next attempt by 2 s. */
const namesMax = 4;

const notSaved: Fault = {
  reason: "VoterNamesNotSaved",
  message: "the board cannot save the names of its voters",
  remedy: "free space on its disk, or replace the card; see bramble doctor on the board",
  condition: "Degraded",
};

const needs = { named: namedVotersFeed, names: voterNamesFeed };

export const voterNamesPart = definePart({ name: "voter-names", needs, start: startVoterNames });

async function startVoterNames(context: ContextFor<typeof needs>): Promise<RunningPart> {
  const { node, board, desired, reporter, services } = context;
  const { directory, identity, telemetry } = board;
  if (identity.sharedBroker !== undefined) return { stop() {} };

  // A name with a port counts only if it is also listed without.
  const own = [...telemetry.serverNames, ...(telemetry.forwardedServers ?? [])].join(",").toLowerCase();
  const reported = desired.slice.value.view.node(node)?.metadata.annotations?.[serverNamesAnnotation] ?? "";
  if (own !== "" || reported !== "") reporter.node.annotate({ [serverNamesAnnotation]: own });

  const { names } = services;
  names.send(await directory.readVoterNames());
  const reconcile = async () => {
    await directory.writeVoterNames(names.value);
    return {};
  };
  const saving = new PartLoop({ name: "voter-names", failure: notSaved, reconcile }, context);
  names.subscribe(() => saving.wake());
  const publish = () => services.named.send(listNamedEndpoints(names.value, identity.ports.mqtt));
  publish();
  desired.followSlice(({ objects }) => {
    const voters = new Set(votersOfSlice(objects).map((voter) => voter.node));
    const ofVoters = objects.filter(({ kind, metadata }) => kind === "Node" && voters.has(metadata.name));
    const announced = nodesOfSlice(ofVoters).flatMap(readAnnouncedNames).sort();
    if (voters.size === 0 || sameJson(announced, names.value.announced)) return;
    names.send({ ...names.value, announced });
    publish();
  });
  return saving;
}

function readAnnouncedNames({ metadata }: MeshNode): readonly string[] {
  const names = metadata.annotations?.[serverNamesAnnotation]?.split(",") ?? [];
  const hosts = names.filter((name) => parseEndpoint(`${name}:1`) !== undefined).slice(0, namesMax);
  const forwarded = names.filter((name) => hosts.includes(parseEndpoint(name)?.host ?? ""));
  return [...hosts, ...forwarded.slice(0, namesMax)];
}
