import { signal } from "@preact/signals";
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useId, useRef, useState } from "preact/hooks";
import { has } from "../api/client";
import { type Loaded, type Preview, useAction, usePreview } from "../api/hooks";
import type { ChangePreview, Problem } from "../api/types";
import { go, route } from "../router";

/** What went wrong in the server's words, and what to do. */
export function Failure({ problem, retry }: { problem: Problem; retry?: () => void }): JSX.Element {
    return (
        <div class="failure" role="alert">
            <p><strong>{problem.message}</strong></p>
            {problem.hint && <p>{problem.hint}</p>}
            <p class="muted"><code>{problem.error}</code>{retry && <> <button type="button" class="link" onClick={retry}>Try again</button></>}</p>
        </div>
    );
}

/** Shows what was loaded, grey bars until then, and above it why it could not be asked for again. */
export function Show<T>({ of, children }: { of: Loaded<T>; children: (data: T) => ComponentChildren }): JSX.Element {
    return (
        <>
            {of.problem && <Failure problem={of.problem} retry={of.reload} />}
            {of.data !== null ? children(of.data) : !of.problem && <Skeleton />}
        </>
    );
}

export function Skeleton({ rows = 8 }: { rows?: number }): JSX.Element {
    return (
        <div class="skeleton" role="status">
            <span class="unseen">Loading</span>
            {Array.from({ length: rows }, (_, row) => <span key={row} class={`bar bar-${row % 4}`} />)}
        </div>
    );
}

export function Page({ title, under, actions, children }: { title: string; under?: ComponentChildren; actions?: ComponentChildren; children: ComponentChildren }): JSX.Element {
    useEffect(() => {
        document.title = `${title} · ActorBroker`;
    }, [title]);
    return (
        <>
            <header class="page-head">
                <div class="page-title"><h1 title={title}>{title}</h1>{under && <div class="muted">{under}</div>}</div>
                {actions && <div class="actions">{actions}</div>}
            </header>
            {children}
        </>
    );
}

export function Section({ title, aside, children }: { title: string; aside?: ComponentChildren; children: ComponentChildren }): JSX.Element {
    const id = useId();
    return (
        <section aria-labelledby={id}>
            <div class="section-head"><h2 id={id}>{title}</h2>{aside && <div class="muted">{aside}</div>}</div>
            {children}
        </section>
    );
}

/** Figures in a row. A link leads to what they count. */
export function Facts({ facts }: { facts: { name: string; value: ComponentChildren; level?: "warning" | "critical" | undefined; link?: string | undefined }[] }): JSX.Element {
    return (
        <dl class="facts">
            {facts.map(({ name, value, level, link }) => (
                <div key={name} class={level ?? ""}><dt>{name}</dt><dd>{link ? <a href={link}>{value}</a> : value}</dd></div>
            ))}
        </dl>
    );
}

export function Tabs({ label, tabs, now }: { label: string; tabs: { id: string; name: string; link: string; count?: number }[]; now: string }): JSX.Element {
    return (
        <nav class="tabs" aria-label={label}>
            {tabs.map((tab) => (
                <a key={tab.id} href={tab.link} aria-current={tab.id === now ? "page" : undefined}>{tab.name}{tab.count !== undefined && <span class="badge">{tab.count}</span>}</a>
            ))}
        </nav>
    );
}

/** A word with a colour, which says nothing that the word does not. */
export const Tag = ({ level, children }: { level?: "ok" | "warning" | "critical" | undefined; children: ComponentChildren }): JSX.Element => <span class={`tag ${level ?? ""}`}>{children}</span>;

/** Says what a view leaves out, and why. */
export const Omissions = ({ sentences }: { sentences: readonly string[] }): JSX.Element | null => sentences.length === 0 ? null
    : <ul class="omissions muted" aria-label="Not shown">{sentences.map((sentence) => <li key={sentence}>{sentence}</li>)}</ul>;

export function Meter({ used, total, label }: { used: number; total: number; label: string }): JSX.Element {
    const share = total > 0 ? Math.min(1, used / total) : 0;
    return (
        <span class={`meter ${share > 0.95 ? "critical" : share > 0.85 ? "warning" : ""}`} role="meter" aria-label={label} aria-valuemin={0} aria-valuemax={100} aria-valuenow={Math.round(share * 100)}>
            <span style={{ width: `${share * 100}%` }} />
        </span>
    );
}

export function Field({ label, hint, children }: { label: string; hint?: ComponentChildren; children: ComponentChildren }): JSX.Element {
    return <div class="field"><label><span>{label}</span>{children}</label>{hint && <small class="muted">{hint}</small>}</div>;
}

/** A dialog of the browser's own: it keeps the focus, and Escape closes it. */
export function Dialog({ title, wide, onClose, children }: { title: string; wide?: boolean; onClose: () => void; children: ComponentChildren }): JSX.Element {
    const dialog = useRef<HTMLDialogElement>(null);
    const id = useId();
    useEffect(() => {
        dialog.current?.showModal?.();
    }, []);
    return (
        <dialog ref={dialog} class={wide ? "wide" : ""} aria-labelledby={id} onClose={onClose} onMouseDown={(event) => event.target === dialog.current && onClose()}>
            <div class="dialog">
                <header><h2 id={id}>{title}</h2><button type="button" class="close" aria-label="Close" onClick={onClose}>×</button></header>
                {children}
            </div>
        </dialog>
    );
}

/** A dialog that changes something when its form is sent, and closes when that has worked. */
export function ActionDialog({ title, act, ready = true, danger, wide, work, done, onClose, children }: {
    title: string; act: string; ready?: boolean; danger?: boolean; wide?: boolean; work: () => Promise<void>; done: string | null; onClose: () => void; children: ComponentChildren;
}): JSX.Element {
    const { busy, problem, run } = useAction();
    const submit = (event: Event) => {
        event.preventDefault();
        void run(async () => {
            await work();
            if (done !== null) {
                say(done);
                onClose();
            }
        });
    };
    return (
        <Dialog title={title} wide={wide ?? false} onClose={onClose}>
            <form onSubmit={submit}>
                {children}
                {problem && <Failure problem={problem} />}
                <footer>
                    <button type="button" onClick={onClose}>Cancel</button>
                    <button type="submit" class={danger ? "danger" : "primary"} disabled={!ready || busy}>{busy ? "Working…" : act}</button>
                </footer>
            </form>
        </Dialog>
    );
}

/** Shows what a change would destroy, as the node has counted it. */
export function Consequences({ of: { data, problem } }: { of: Preview<ChangePreview> }): JSX.Element {
    return (
        <div class="consequences" role="status">
            {problem ? <p class="is-warning">{problem.message}</p>
                : data === null ? <p class="muted">Checking what this deletes…</p>
                : data.consequences.map((sentence) => <p key={sentence} class="is-critical">{sentence}</p>)}
        </div>
    );
}

/** Deletes what cannot come back, once its name was typed. For a group, it also shows the position that the group loses. */
export function DeleteDialog({ kind, name, loses, work, then, onClose, children }: {
    kind: string; name: string; loses: ComponentChildren; work: () => Promise<void>; then: string; onClose: () => void;
    children?: ComponentChildren;
}): JSX.Element {
    const previews = kind === "group" && has("GET", "/groups/{group}/deletion-preview");
    const preview = usePreview<ChangePreview>(previews ? route("groups", name, "deletion-preview") : null);
    const [typed, setTyped] = useState("");
    const all = async () => {
        await work();
        go(then);
    };
    return (
        <ActionDialog title={`Delete ${kind} ${name}`} act="Delete" danger ready={typed === name} work={all} done={`Deleted ${kind} ${name}`} onClose={onClose}>
            <p>{loses}</p>
            {previews && <Consequences of={preview} />}
            {children}
            <Field label={`Type its name to confirm: ${name}`}><input value={typed} autocomplete="off" spellcheck={false} onInput={(event) => setTyped(event.currentTarget.value)} /></Field>
        </ActionDialog>
    );
}

const notes = signal<{ id: number; text: string }[]>([]);
let lastNote = 0;

/** Says for some seconds what has worked. */
export function say(text: string): void {
    const id = ++lastNote;
    notes.value = [...notes.value, { id, text }];
    setTimeout(() => (notes.value = notes.value.filter((note) => note.id !== id)), 6000);
}

export const Notes = (): JSX.Element => <div class="notes" role="status" aria-live="polite">{notes.value.map((note) => <div key={note.id}>{note.text}</div>)}</div>;

/** Browsers give the clipboard only to pages of this machine or over TLS; for others there is the old way. */
async function writeClipboard(text: string): Promise<void> {
    if (navigator.clipboard) {
        await navigator.clipboard.writeText(text);
        return;
    }

    const area = document.createElement("textarea");
    area.value = text;
    document.body.append(area);
    area.select();
    document.execCommand("copy");
    area.remove();
}

/** Copies a text, and says so on the button. */
export function Copy({ text, children }: { text: () => string; children: ComponentChildren }): JSX.Element {
    const [copied, setCopied] = useState(false);
    const copy = async () => {
        await writeClipboard(text());
        setCopied(true);
        setTimeout(() => setCopied(false), 1500);
    };
    return <button type="button" class="small" onClick={() => void copy()}>{copied ? "Copied" : children}</button>;
}
