import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { begin, loginNeeded, request, session } from "./api/client";
import { asProblem, forget } from "./api/hooks";
import type { Problem, Session } from "./api/types";
import { Finder } from "./find/Finder";
import { go, parts, path } from "./router";
import { Dialog, Failure, Notes, Page, Skeleton } from "./ui/parts";
import { theme, turnTheme } from "./ui/theme";
import { Login } from "./views/Login";
import { type View, views } from "./views";

/** The frame around all views. */
export function App(): JSX.Element {
    const [problem, setProblem] = useState<Problem | null>(null);
    const [help, setHelp] = useState(false);
    const start = () => void begin().then(() => setProblem(null), (error: unknown) => setProblem(asProblem(error)));
    useEffect(start, []);
    useEffect(() => {
        const timer = problem ? window.setTimeout(start, 2000) : 0; // a node that starts will serve soon
        return () => window.clearTimeout(timer);
    }, [problem]);
    useKeys(setHelp);
    const first = parts.value[0] ?? "";
    const shown = useRef(first);
    useEffect(() => {
        if (shown.current !== first) { // who came by the keyboard or hears the page goes on in the view
            shown.current = first;
            document.getElementById("content")?.focus({ preventScroll: true });
        }
    }, [first]);

    if (loginNeeded.value) {
        return <><Login done={start} /><Notes /></>;
    }

    if (!session.value) {
        return <main>{problem ? <Failure problem={problem} retry={start} /> : <Skeleton />}</main>;
    }

    const menu = views();
    const view = menu.find((one) => one.path === first) ?? (first === "" ? menu[0] : undefined);
    return (
        <div class="shell">
            <a class="skip" href="#content">Skip to content</a>
            <Side menu={menu} now={view} />
            <div>
                {session.value.notice && <div class="notice" role="note">{session.value.notice}</div>}
                <main id="content" tabIndex={-1}>{view ? <view.page key={first} /> : <Unknown />}</main>
            </div>
            {help && <Help menu={menu} onClose={() => setHelp(false)} />}
            <Notes />
        </div>
    );
}

function Side({ menu, now }: { menu: readonly View[]; now: View | undefined }): JSX.Element {
    const [open, setOpen] = useState(false);
    useEffect(() => setOpen(false), [path.value]);
    const { principal, groups, version, clusterId, nodeId, readOnly } = session.value!;
    const leave = async () => {
        const { logoutUrl } = await request<Session>("DELETE", "/session");
        forget();
        location.assign(logoutUrl ?? "/");
    };
    return (
        <div class={`side ${open ? "open" : ""}`}>
            <a class="brand" href="/"><img src="/icon.svg" alt="" />ActorBroker</a>
            <button type="button" class="menu-button small" aria-expanded={open} onClick={() => setOpen(!open)}>Menu</button>
            <Finder menu={menu} />
            <nav aria-label="Views">
                {[...new Set(menu.map((view) => view.heading))].map((heading) => (
                    <div key={heading ?? ""} role="group" aria-label={heading}>
                        {heading && <div class="heading" aria-hidden="true">{heading}</div>}
                        {menu.filter((view) => view.heading === heading).map((view) => (
                            <a key={view.path} href={`/${view.path}`} aria-current={view === now ? "page" : undefined}>{view.name}</a>
                        ))}
                    </div>
                ))}
            </nav>
            <footer class="foot muted">
                <span title={`Cluster ${clusterId}`}>{version} · node {nodeId}{readOnly && " · read-only"}</span>
                {principal && <span>{principal}</span>}
                {groups && groups.length > 0 && <span title={groups.join("\n")}>{groupSummary(groups)}</span>}
                <div>
                    <button type="button" class="small" onClick={turnTheme}>{theme.value === "dark" ? "Light mode" : "Dark mode"}</button>
                    {principal && session.value!.mayLogIn.length > 0 && <button type="button" class="small" onClick={() => void leave()}>Log out</button>}
                </div>
            </footer>
        </div>
    );
}

/** A user can be in hundreds of groups. The tooltip lists all of them. */
const groupSummary = (groups: readonly string[]): string =>
    `Groups: ${groups.slice(0, 3).join(", ")}${groups.length > 3 ? ` and ${groups.length - 3} more` : ""}`;

const Unknown = (): JSX.Element => (
    <Page title="Page not found">
        <p>This page does not exist. <a href="/">Go to the overview</a></p>
    </Page>
);

const Help = ({ menu, onClose }: { menu: readonly View[]; onClose: () => void }): JSX.Element => (
    <Dialog title="Keyboard shortcuts" onClose={onClose}>
        <dl class="shortcuts">
            <dt><kbd>Ctrl</kbd> <kbd>K</kbd></dt><dd>Find anything</dd>
            <dt><kbd>/</kbd></dt><dd>Search this page</dd>
            {menu.map((view) => [<dt key={view.key}><kbd>g</kbd> <kbd>{view.key}</kbd></dt>, <dd>{view.name}</dd>])}
            <dt><kbd>?</kbd></dt><dd>Show shortcuts</dd>
        </dl>
    </Dialog>
);

/** Whether somebody writes into what has the focus, also within a shadow root. */
function writes(): boolean {
    let element = document.activeElement;
    while (element?.shadowRoot?.activeElement) {
        element = element.shadowRoot.activeElement;
    }

    return element instanceof HTMLElement && (element.isContentEditable || /^(INPUT|TEXTAREA|SELECT)$/.test(element.tagName));
}

function useKeys(setHelp: (open: boolean) => void): void {
    const gAt = useRef(0);
    useEffect(() => {
        const press = (event: KeyboardEvent) => {
            if (event.ctrlKey || event.metaKey || event.altKey || writes() || document.querySelector("dialog[open]")) {
                return;
            }

            const view = Date.now() - gAt.current < 1500 ? views().find((one) => one.key === event.key) : undefined;
            gAt.current = !view && event.key === "g" ? Date.now() : 0;
            if (view) {
                go(`/${view.path}`);
            } else if (event.key === "/") {
                event.preventDefault();
                document.querySelector<HTMLInputElement>("[data-search]")?.focus();
            } else if (event.key === "?") {
                setHelp(true);
            }
        };
        addEventListener("keydown", press);
        return () => removeEventListener("keydown", press);
    }, [setHelp]);
}
