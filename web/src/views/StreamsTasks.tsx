import type { JSX } from "preact";
import { useApi } from "../api/hooks";
import type { StreamsGroupTasks } from "../api/types";
import { route } from "../router";
import { count, none, plural } from "../ui/format";
import { Section, Show } from "../ui/parts";
import { type Column, Table } from "../ui/Table";

type Subtopology = StreamsGroupTasks["subtopologies"][number];
type Task = StreamsGroupTasks["tasks"][number];
type Owner = Task["standbys"][number];

/** The subtopologies and tasks of a streams group, with their owners and input lag. */
export function StreamsTasks({ group }: { group: string }): JSX.Element {
    const loaded = useApi<StreamsGroupTasks>(route("groups", group, "tasks"), 5000);
    return (
        <Show of={loaded}>{({ subtopologies, tasks }) => (
            <>
                <Section title="Subtopologies">
                    <Table label="Subtopologies" rows={subtopologies} columns={subtopologyColumns} rowKey={(part) => part.id}
                        sort={null} param="subtopologies" empty={<p>The group has no topology yet.</p>} />
                </Section>
                <Section title="Tasks" aside={plural(tasks.length, "task")}>
                    <Table label="Tasks" rows={tasks} columns={taskColumns} rowKey={(task) => task.id}
                        sort="-lag" param="tasks" empty={<p>Tasks appear when the source topics exist and an instance has started.</p>} />
                </Section>
            </>
        )}</Show>
    );
}

const topicCells = (topics: (part: Subtopology) => string[]): Pick<Column<Subtopology>, "title" | "cell"> => ({
    title: (part) => topics(part).join("\n"),
    cell: (part) => topics(part).length === 0 ? none
        : topics(part).map((topic, index) => <span key={topic}>{index > 0 && ", "}<a href={route("topics", topic)}>{topic}</a></span>),
});

/** Instances may share a client id, so the start of the member id tells them apart. */
const ownerText = ({ member, clientId, restoreLag }: Owner): string =>
    `${member.slice(0, 8)} · ${clientId}${restoreLag ? ` (${count(restoreLag)} to restore)` : ""}`;

const ownerCells = (owners: (task: Task) => Owner[], empty: string = none): Pick<Column<Task>, "title" | "cell"> => ({
    title: (task) => owners(task).map((owner) => `${ownerText(owner)}, member ${owner.member}`).join("\n"),
    cell: (task) => owners(task).map(ownerText).join(", ") || <span class="muted">{empty}</span>,
});

const subtopologyColumns: Column<Subtopology>[] = [
    { id: "id", head: "ID", width: 5, value: (part) => part.id, cell: (part) => part.id },
    { id: "inputs", head: "Input topics", ...topicCells((part) => part.inputs) },
    { id: "changelogs", head: "Changelogs", from: "wide", ...topicCells((part) => part.changelogs) },
    { id: "tasks", head: "Tasks", width: 5, from: "medium", number: true, value: (part) => part.tasks, cell: (part) => count(part.tasks) },
    { id: "lag", head: "Lag", width: 7, number: true, value: (part) => part.lag, cell: (part) => count(part.lag) },
];

const taskColumns: Column<Task>[] = [
    { id: "id", head: "Task", width: 5, value: (task) => task.id, cell: (task) => task.id },
    { id: "active", head: "Active", value: (task) => task.active?.member ?? null,
        ...ownerCells((task) => (task.active ? [task.active] : []), "unassigned") },
    { id: "standbys", head: "Standby", from: "medium", ...ownerCells((task) => task.standbys) },
    { id: "warmups", head: "Warm-up", from: "wide", ...ownerCells((task) => task.warmups) },
    { id: "lag", head: "Lag", width: 7, number: true, value: (task) => task.lag, cell: (task) => count(task.lag) },
];
