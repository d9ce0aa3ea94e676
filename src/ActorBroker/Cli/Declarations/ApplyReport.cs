using System.Text.RegularExpressions;
using ActorBroker.Model.Text;

namespace ActorBroker.Cli.Declarations;

/// <summary>Prints a plan as a diff, and its outcome.</summary>
internal sealed partial class ApplyReport(CommandContext context, ApplyPlan plan, string file, bool isDryRun, bool asJson)
{
    private const int MaxShownErrors = 50;

    public static void WriteDiff(TextWriter output, IEnumerable<PlannedChange> changes)
    {
        foreach (var change in changes)
        {
            var sign = change.Action switch
            {
                PlannedAction.Create => '+',
                PlannedAction.Update => '~',
                PlannedAction.Resend => '?',
                _ => '-',
            };
            var status = change.Status switch
            {
                PlannedStatus.Failed => " (failed)",
                PlannedStatus.Unknown => " (may have been applied)",
                PlannedStatus.Skipped => " (not applied)",
                _ => "",
            };
            output.WriteLine($"{sign} {change.Kind} {Printable(change.Name)}{status}");
            foreach (var (name, from, to) in change.Fields)
            {
                // Long values start shortly before their first difference.
                var same = from.AsSpan().CommonPrefixLength(to.AsSpan()) is > 80 and var length ? length - 40 : 0;
                output.WriteLine($"    {Printable(name)}: "
                    + (from is null ? Value(to, 0) : $"{Value(from, same)} -> {(to is null ? "(removed)" : Value(to, same))}"));
            }
        }

        static string Value(string? text, int start) =>
            text is null or "" ? "\"\"" : Printable((start > 0 ? "..." : "") + TextInput.Excerpt(text[start..], 400));
    }

    public void Write()
    {
        context.EndProgress();
        var redact = plan.CreateRedactor();
        var changes = plan.Errors is [] ? plan.Changes : [];
        var errors = plan.Errors.OrderBy(static error => error.Line).ToList();
        var failed = changes.Find(static change => change.Error is not null);
        if (asJson)
        {
            context.Json(new
            {
                DryRun = isDryRun,
                Succeeded = errors is [] && failed is null,
                Changes = changes.ConvertAll(change => new
                {
                    Action = $"{change.Action}".ToLowerInvariant(),
                    change.Kind,
                    change.Name,
                    Status = $"{change.Status}".ToLowerInvariant(),
                    Fields = change.Fields.Select(static field => new { field.Name, field.From, field.To }),
                    Error = change.Error is null ? null : redact(change.Error),
                }),
                Errors = errors.ConvertAll(
                    error => new { Line = error.Line > 0 ? error.Line : (int?)null, Message = redact(error.Message) }),
                Warnings = plan.Warnings.ConvertAll(warning => redact(warning)),
            });
        }
        else if (errors is [])
        {
            WriteDiff(context.Out, changes);
            context.Line(Summary(changes, failed is not null));
        }

        context.Out.Flush();
        plan.Warnings.ForEach(warning => context.Warn(Lines(redact(warning))));
        foreach (var error in errors.Take(MaxShownErrors))
        {
            context.Error.WriteLine($"actorbroker: {file}{(error.Line > 0 ? $", line {error.Line}" : "")}: {Lines(redact(error.Message))}");
        }

        if (errors.Count > 0)
        {
            context.Error.WriteLine($"actorbroker: found {errors.Count} error(s). Nothing was changed.");
        }

        if (failed is not null)
        {
            context.Error.WriteLine($"actorbroker: {failed.Kind} {Printable(failed.Name)}: {Lines(redact(failed.Error!))}");
        }
    }

    private static string Printable(string text) => Control().Replace(text, static match => match.Value switch
    {
        "\n" => "\\n",
        var other => $"\\u{(int)other[0]:x4}",
    });

    private static string Lines(string message) =>
        string.Join($"{Environment.NewLine}  ", message.ReplaceLineEndings("\n").Split('\n').Select(Printable));

    [GeneratedRegex(@"\p{Cc}")]
    private static partial Regex Control();

    private string Summary(List<PlannedChange> changes, bool hasFailed)
    {
        var (created, updated, deleted) = (Count(PlannedAction.Create), Count(PlannedAction.Update), Count(PlannedAction.Delete));
        var resent = Count(PlannedAction.Resend) is > 0 and var count
            ? $" {count} object(s) have secrets that cannot be compared, and {(isDryRun ? "would be" : "were")} sent again."
            : "";
        return hasFailed
            ? $"Applied {changes.Count(static change => change.Status == PlannedStatus.Done)} of {changes.Count} change(s). "
                + "Fix the error, and run the command again."
            : created + updated + deleted == 0 ? $"No changes.{resent}"
            : isDryRun ? $"Dry run: {created} to create, {updated} to update, {deleted} to delete.{resent}"
            : $"{created} created, {updated} updated, {deleted} deleted.{resent}";

        int Count(PlannedAction action) => changes.Count(change => change.Action == action);
    }
}
