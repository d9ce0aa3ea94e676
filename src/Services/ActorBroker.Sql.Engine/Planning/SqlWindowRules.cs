using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;

namespace ActorBroker.Sql.Engine.Planning;

/// <summary>Checks WINDOW and WITHIN clauses and fills in their defaults.</summary>
internal static class SqlWindowRules
{
    private const int MaxWindowsPerRecord = 10_000;
    private const int MaxDays = 365_000;

    public static SqlWindowStep Plan(WindowClause window, bool emitsFinal)
    {
        var span = window.Span;
        var (sizeMs, advanceMs) = (ToMs(window.Size, span), ToMs(window.Advance ?? window.Size, span));
        var graceMs = window.Grace is { } grace ? ToMs(grace, span) : emitsFinal ? 0 : DefaultGraceMs(sizeMs);
        var retentionMs = window.Retention is { } retention ? ToMs(retention, span) : sizeMs + graceMs;
        if (advanceMs < 1 || advanceMs > sizeMs)
        {
            throw new SqlException(sizeMs < 1 ? "A window cannot be empty." : "ADVANCE BY must be between 1 millisecond and SIZE.", span);
        }

        if (sizeMs / advanceMs > MaxWindowsPerRecord)
        {
            throw new SqlException($"A record can be in at most {MaxWindowsPerRecord} windows. Increase ADVANCE BY.", span);
        }

        if (retentionMs < sizeMs + graceMs)
        {
            throw new SqlException(
                $"RETENTION must cover the window and its grace period, {SqlPlanText.Duration(sizeMs + graceMs)}. "
                + "Increase it, or set a shorter GRACE PERIOD.",
                span);
        }

        var kind = window.Kind switch
        {
            SqlWindowKind.Tumbling => SqlKeyWindowKind.Tumbling,
            SqlWindowKind.Hopping => SqlKeyWindowKind.Hopping,
            _ => SqlKeyWindowKind.Session,
        };
        return new(kind, sizeMs, advanceMs, graceMs, retentionMs, emitsFinal);
    }

    public static SqlJoinInterval Plan(WithinClause within)
    {
        var (beforeMs, afterMs) = (ToMs(within.Before, within.Span), ToMs(within.After, within.Span));
        var graceMs = within.Grace is { } grace ? ToMs(grace, within.Span) : DefaultGraceMs(beforeMs + afterMs);
        return new(beforeMs, afterMs, graceMs, EmitsEagerly: within.Grace is null);
    }

    public static long ToMs(TimeSpan duration, SqlSpan span) => duration.TotalDays <= MaxDays
        ? duration.Ticks / TimeSpan.TicksPerMillisecond
        : throw new SqlException($"A duration can be at most {MaxDays} days.", span);

    private static long DefaultGraceMs(long sizeMs) => Math.Max(0, TimeSpan.MillisecondsPerDay - sizeMs);
}
