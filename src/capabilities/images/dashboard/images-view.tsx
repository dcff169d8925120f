/** The images that are loaded into the fleet, and those that boards have from registries. */
import { useSignal } from "@preact/signals";
import { apiPath } from "#api/api-path.ts";
import type { Node } from "#api/kinds/node.ts";
import { Command } from "#dashboard/parts/command.tsx";
import { Filter, Nothing, Page } from "#dashboard/parts/page.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { sortByName } from "#lib/by-name.ts";
import { buildImageRows } from "../contract/image-rows.ts";
import { listBoardJobImages } from "../contract/list-board-job-images.ts";
import type { LoadedImage } from "../contract/loaded-image.ts";
import { isReleaseImage } from "../contract/release-image.ts";
import { ImageTable } from "./image-table.tsx";

export function ImagesView() {
  const filter = useSignal("");
  const removals = useSignal(0);
  const loaded = useAnswer(
    (api) => api.listItems<LoadedImage>(apiPath({ resource: "loadedimages" })),
    String(removals.value),
    5_000,
  );
  // The Nodes of a large fleet have megabytes.
  const nodes = useAnswer((api) => api.listItems<Node>(apiPath({ resource: "nodes" })), "", 60_000);
  const ofJobs = useAnswer((api) => listBoardJobImages(api.send), "", 60_000).value ?? [];
  const wanted = filter.value.trim().toLowerCase();
  const showTables = (all: readonly LoadedImage[]) => {
    // An upgrade carries its files in LoadedImages, which are no images for applications.
    const images = all.filter(({ spec }) => !isReleaseImage(spec.image));
    const matching = buildImageRows(images, nodes.value ?? []).filter(({ image }) =>
      image.toLowerCase().includes(wanted),
    );
    const rows = sortByName(matching, ({ image }) => image);
    const showTable = (label: string, isLoaded: boolean, none: string) => {
      const shown = rows.filter((row) => (row.loaded !== undefined) === isLoaded);
      if (shown.length === 0) return <Nothing>{wanted === "" ? none : "No images match."}</Nothing>;
      return (
        <ImageTable
          label={label}
          rows={shown}
          images={images}
          ofJobs={ofJobs}
          onRemoved={() => (removals.value += 1)}
        />
      );
    };
    return (
      <>
        <section class="card" aria-labelledby="loaded-images">
          <h2 id="loaded-images">Your own images</h2>
          {showTable("Loaded images", true, "No image is loaded yet.")}
          <div class="prose more">
            <p class="quiet">
              The boards keep your own images for each other, so you need no registry. To load one, or a new build of
              it, run this where you have built it:
            </p>
            <Command text="bramble image load myapp:1" />
          </div>
        </section>
        <section class="card" aria-labelledby="other-images">
          <h2 id="other-images">Other images on the boards</h2>
          <Answered answer={nodes}>
            {() => showTable("Other images", false, "The boards have no other images.")}
          </Answered>
        </section>
      </>
    );
  };
  return (
    <Page
      title="Images"
      aside={<Filter label="Filter images" value={filter.value} onChange={(text) => (filter.value = text)} />}
    >
      <Answered answer={loaded}>{showTables}</Answered>
    </Page>
  );
}
