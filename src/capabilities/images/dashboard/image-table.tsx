/** A table of images with their boards and applications, and buttons to deploy and remove them. */

import { apiPath } from "#api/api-path.ts";
import { fullImageName, shortDigest } from "#api/rules/images/image-name.ts";
import { ActionButton, useIsAllowed } from "#dashboard/parts/actions.tsx";
import { Badge } from "#dashboard/parts/figures.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { formatBytes, formatCount } from "#dashboard/state/format-values.ts";
import { pods, session, workloads } from "#dashboard/store.ts";
import { compareNames } from "#lib/by-name.ts";
import type { ImageRow } from "../contract/image-rows.ts";
import { describeRemovalRisk, listLoadedNames } from "../contract/image-use.ts";
import type { BoardJobImage } from "../contract/list-board-job-images.ts";
import type { LoadedImage } from "../contract/loaded-image.ts";
import { copiedCondition } from "../contract/loaded-image-copies.ts";
import { indexImageUsers, type LinkedUser } from "./index-image-users.ts";

interface ImageTableProps {
  readonly label: string;
  readonly rows: readonly ImageRow[];
  readonly images: readonly LoadedImage[];
  readonly ofJobs: readonly BoardJobImage[];
  readonly onRemoved: () => void;
}

const shownMax = 200;
/** With more boards or applications than this, a cell shows their number. */
const namesMax = 4;

export function ImageTable({ label, rows, images, ofJobs, onRemoved }: ImageTableProps) {
  const mayDeploy = useIsAllowed({ verb: "create", group: "apps", resource: "deployments" });
  const usersOf = indexImageUsers(workloads.value, pods.value.values(), ofJobs);
  const showRow = (row: ImageRow) => {
    const fullName = fullImageName(row.image);
    const loaded = row.loaded && images.find(({ spec }) => spec.image === fullName);
    const known = [fullName, fullImageName(`${row.image}@${row.digest}`), ...(loaded ? listLoadedNames(loaded) : [])];
    const users = [...new Set(known)].flatMap((name) => usersOf.get(name) ?? []);
    return (
      <tr key={`${row.image} ${row.digest}`}>
        <td class="cell-image-name">
          <strong>{row.image}</strong>
          <div class="quiet">
            {[row.digest && `build ${shortDigest(row.digest)}`, ...(row.loaded?.architectures ?? [])]
              .filter(Boolean)
              .join(" · ")}
          </div>
        </td>
        <td data-label="Size">{formatBytes(row.sizeBytes)}</td>
        <td class="cell-boards" data-label="On boards">
          <Boards names={[...new Set([...(row.loaded?.keptOn ?? []), ...row.inEngines])].sort(compareNames)} />
          {loaded && <MissingCopies image={loaded} />}
        </td>
        <td class="cell-users" data-label="Used by">
          <Applications users={users} />
        </td>
        <td class="cell-buttons">
          <div class="actions">
            {mayDeploy && (
              <a
                class="button"
                aria-label={`Deploy ${row.image}`}
                href={hrefOf({ view: "added", name: "deploy", path: ["image", row.image] })}
              >
                Deploy
              </a>
            )}
            {loaded && <RemoveButton image={loaded} shown={row.image} users={users} onRemoved={onRemoved} />}
          </div>
        </td>
      </tr>
    );
  };
  return (
    <>
      <table class="rows listed image-rows" aria-label={label}>
        <thead>
          <tr>
            <th scope="col" class="col-image-name">
              Image
            </th>
            <th scope="col" class="col-size">
              Size
            </th>
            <th scope="col">On boards</th>
            <th scope="col">Used by</th>
            <th scope="col" class="col-buttons">
              <span class="unseen">Actions</span>
            </th>
          </tr>
        </thead>
        <tbody>{rows.slice(0, shownMax).map(showRow)}</tbody>
      </table>
      {rows.length > shownMax && <p class="quiet">and {rows.length - shownMax} more: use the filter</p>}
    </>
  );
}

function Boards({ names }: { readonly names: readonly string[] }) {
  if (names.length <= namesMax) return <div>{names.join(", ") || "none"}</div>;
  return (
    <details>
      <summary>{formatCount(names.length, "board")}</summary>
      {names.join(", ")}
    </details>
  );
}

function MissingCopies({ image }: { readonly image: LoadedImage }) {
  const condition = image.status.conditions?.find(({ type }) => type === copiedCondition);
  if (condition?.status !== "False") return null;
  return (
    <div>
      <Badge tone="warning">too few copies</Badge> <span class="quiet">{condition.message}</span>
    </div>
  );
}

function Applications({ users }: { readonly users: readonly LinkedUser[] }) {
  if (users.length === 0) return <span class="quiet">no application</span>;
  const links = Array.from(
    Map.groupBy(users, ({ href }) => href),
    ([href, some]) => {
      const { size } = new Set(some.flatMap(({ board }) => board ?? []));
      return (
        <div key={href}>
          <a href={href}>{some[0]?.name}</a> {size > 0 && <span class="quiet">on {formatCount(size, "board")}</span>}
        </div>
      );
    },
  );
  if (links.length <= namesMax) return <>{links}</>;
  return (
    <details>
      <summary>{formatCount(links.length, "application")}</summary>
      {links}
    </details>
  );
}

interface RemoveButtonProps {
  readonly image: LoadedImage;
  readonly shown: string;
  readonly users: readonly LinkedUser[];
  readonly onRemoved: () => void;
}

function RemoveButton({ image: { metadata }, shown, users, onRemoved }: RemoveButtonProps) {
  const remove = async () => {
    const body = { preconditions: { uid: metadata.uid } };
    await session.value?.api.request({
      method: "DELETE",
      path: apiPath({ resource: "loadedimages", name: metadata.name }),
      body,
    });
    onRemoved();
  };
  const risk = describeRemovalRisk(users);
  return (
    <ActionButton
      label="Remove"
      isDestructive
      action={{ verb: "delete", group: "bramble.io", resource: "loadedimages" }}
      confirm={{
        title: `Remove ${shown}?`,
        text: "To get it back, you must load it again. No backup has images.",
        warnings: risk === undefined ? [] : [risk],
      }}
      run={remove}
      done={`${shown} is removed.`}
    />
  );
}
