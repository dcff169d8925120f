/** How a capability adds pages and sections to the dashboard. `daemon/lists/pages.tsx` lists the extensions. */

import { type ComponentChildren, type ComponentType, createContext, h } from "preact";
import { useContext } from "preact/hooks";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { Fault } from "./link/apply-manifest.ts";
import type { FleetFacts } from "./link/fleet-facts.ts";
import type { Action, KubeApi, PathAction } from "./link/kube-api.ts";
import type { Manifest } from "./link/read-manifests.ts";
import type { ConfigPlace, ObjectPlace, Route } from "./routes.ts";
import type { ApplicationState } from "./state/applications.ts";
import type { BoardState, ClaimState, WorkloadState } from "./state/fleet-state.ts";
import type { LabelChange } from "./state/label-edits.ts";

export interface DashboardExtension {
  readonly pages?: readonly AddedPage[];
  readonly sections?: { readonly [Place in keyof SectionProps]?: ComponentType<SectionProps[Place]> };
  readonly format?: ProjectFormat;
  /** Whether a file will be applied over the object again. That apply must then stop at a form's change, not overwrite it. */
  readonly isAppliedFromFile?: (object: PlainObject) => boolean;
  /** Loads the step that the capability adds to a new fleet's first page. */
  readonly firstStep?: () => Promise<FirstStep>;
}

export interface FirstStep {
  /** Steps are shown in the order of this number. */
  readonly rank: number;
  readonly words: string;
  readonly hint: string;
  readonly to: Route;
  /** The step is hidden from users who have this right in no namespace. */
  readonly needs: Action;
  /** The resource, such as `backupschedules`, that has an object once the step is done, or a function of the page's state. */
  readonly doneBy: string | (() => boolean);
}

export type SectionName = "Fleet" | "Boards" | "Applications" | "Data" | "Network" | "Attention" | "Settings";

/** What the menu and the page Settings know about a page. */
export interface MenuFacts {
  /** The text of links to the page. */
  readonly words: string;
  readonly section: SectionName;
  /** One sentence for the page Settings. A page without it is not listed there. */
  readonly purpose?: string;
  /** A file of `docs/guides` without `.md`, perhaps with a heading: `monitoring#alerts`. */
  readonly guide: string;
  /** The page is hidden from users who have this right in no namespace. */
  readonly needs?: Action | PathAction;
  /** The menu leaves the page out until this resource has an object, or this function of the page's state holds. */
  readonly usedBy?: string | (() => boolean);
  /** Whether the menu always leaves the page out, because buttons lead to it. */
  readonly isUnlisted?: boolean;
}

export interface AddedPage extends MenuFacts {
  /** The page's address is `#/<name>`. */
  readonly name: string;
  /** `path` has the segments of the address after the page's name. */
  readonly View: ComponentType<{ readonly path: readonly string[] }>;
  /**
   * How many segments of `path` name the page's subject; by default, all. The page starts afresh for each subject, and
   * keeps its state when a later segment changes.
   */
  readonly subjectLength?: number;
  /** Problems of objects of this kind link to this page. */
  readonly kind?: string;
  /** Whether each of these objects has its own page, at `#/<name>/<namespace>/<object>`; `-` stands for no namespace. */
  readonly hasObjectPages?: boolean;
}

/** The places on pages where extensions add sections, with the properties that a section gets. */
interface SectionProps {
  /** A notice at the top of every page, also before signing in. */
  readonly everyPage: { readonly facts: FleetFacts | undefined };
  /** Buttons beside the heading of the first page. */
  readonly fleetActions: object;
  /** The last section of the first page. */
  readonly news: object;
  /** A section below the open problems. */
  readonly attention: object;
  /** A section on a board's page, below its charts. */
  readonly boardPast: { readonly node: string };
  /** The first view of the card "History" on an application's page. */
  readonly applicationPast: { readonly application: ApplicationState };
  /** Buttons beside the heading of a board's page. */
  readonly boardActions: { readonly board: BoardState };
  /** Buttons for the ticked boards, each made with `GroupAction`. */
  readonly boardGroupActions: { readonly boards: readonly string[] };
  /** Notices above the list of boards. */
  readonly boardsNotices: object;
  /** Buttons beside the version of a workload on a board's page. */
  readonly boardVersion: { readonly node: string; readonly workload: WorkloadState };
  /** Notices below the state of a board. */
  readonly boardNotices: { readonly board: BoardState };
  /** The charts of a board's page. */
  readonly boardCharts: { readonly node: string };
  /** List items that explain the effects of new labels, in the forms for labels. */
  readonly labelEffects: { readonly changes: readonly LabelChange[] };
  /** A section on the page of an online board, before its hardware. */
  readonly boardHardware: { readonly node: string };
  /** A section on a board's page, after its pods. */
  readonly boardSettings: { readonly board: BoardState };
  /** Buttons beside an application's verdict. `whole` is set if the page shows only one service or Job of that. */
  readonly applicationActions: { readonly application: ApplicationState; readonly whole: ApplicationState | undefined };
  /** A card below an application's log. */
  readonly applicationCharts: { readonly application: ApplicationState };
  /** A section below the progress of a workload's rollout. It shows `buttons` beside its own. */
  readonly rollout: { readonly workload: WorkloadState; readonly buttons: ComponentChildren };
  /** Buttons for a rollout that is under way. They act on the whole application. */
  readonly rolloutActions: { readonly application: ApplicationState };
  /** A part of the card "Image" on a workload's page, below the images. */
  readonly workloadImage: { readonly workload: WorkloadState };
  /** A section on a workload's page, after its images. */
  readonly workloadSettings: { readonly workload: WorkloadState };
  /** A note in the forms that change a workload's image, boards or variables. */
  readonly workloadChange: { readonly workload: WorkloadState };
  /** Notes that explain the effects of the choice, in the form for a workload's boards. */
  readonly placementEffects: PlacementChange;
  /** A section about the data of an application's workloads. */
  readonly applicationData: { readonly workloads: readonly WorkloadState[] };
  /** A section on a workload's page, after its pods. */
  readonly workload: { readonly workload: WorkloadState };
  /** The view "Revisions" of the card "History". */
  readonly workloadRevisions: { readonly workload: WorkloadState };
  /** The button that returns a whole application to a revision of its Project. */
  readonly revisionActions: RevisionChoice;
  /** A section with the content of a ConfigMap or Secret; if `board` is set, with that board's values. */
  readonly config: { readonly place: ConfigPlace; readonly board: string | undefined };
  /** A section on the storage page, after the claims. */
  readonly storage: object;
  /** Entries at the top of the trash. */
  readonly trash: object;
  /** Notices and buttons below the description of a claim's safety. */
  readonly claimSafety: { readonly claim: ClaimState };
}

export interface RevisionChoice {
  readonly project: WorkloadState;
  readonly revision: number;
  readonly label: string;
  /** The question before it. */
  readonly title: string;
}

export interface PlacementChange {
  readonly workload: WorkloadState;
  /** Whether the choice is known to leave this board out. */
  readonly isExcluded: (board: string) => boolean;
}

/** A format other than manifests that the editor accepts. Its code should be loaded on demand. */
export interface ProjectFormat {
  /** Picks the main file from the opened files; undefined if none has this format. */
  open(files: Files): Promise<{ readonly main: Uint8Array; readonly beside: Files } | undefined>;
  /** Whether the text has this format. */
  recognize(text: string): Promise<boolean>;
  /** Converts the text to manifests; without `namespace`, for one of the project's own. Throws `ManifestError`. */
  convert(api: KubeApi, text: string, beside: Files, projectName: string, namespace?: string): Promise<Project>;
  /** Opens the project whose files the object keeps; undefined for any other object. */
  reopen(api: KubeApi, place: ObjectPlace): Promise<ReopenedProject | undefined>;
}

export interface ReopenedProject {
  readonly text: string;
  /** Converts `text`, an edit of `opened`. The files in `beside` replace the kept ones. Throws `ManifestError`. */
  convert(text: string, beside: Files, opened: string): Promise<Project>;
}

/** The contents of files, by file name. */
export type Files = ReadonlyMap<string, Uint8Array>;

export interface Project {
  readonly manifests: readonly Manifest[];
  /** The user must agree to this before anything is applied. */
  readonly question?: string | undefined;
  /** Grows with each step. */
  readonly notes: readonly Fault[];
  /** Runs just before the manifests are applied. */
  prepare(isDryRun: boolean): Promise<void>;
  /** Runs when no manifest was refused. Deletes and returns the objects that are no longer in the project. */
  finish(isDryRun: boolean): Promise<readonly Manifest[]>;
}

export const Extensions = createContext<readonly DashboardExtension[]>([]);

export function useAddedPages(): readonly AddedPage[] {
  return useContext(Extensions).flatMap(({ pages = [] }) => pages);
}

/** The sections of all extensions for one place, in the order of the list. */
export function Sections<Place extends keyof SectionProps>(given: {
  readonly at: Place;
  readonly props: SectionProps[Place];
}) {
  const sections = useContext(Extensions).map(({ sections }) => sections?.[given.at]);
  return <>{sections.map((Section) => Section && h<SectionProps[Place]>(Section, given.props))}</>;
}
