namespace ActorBroker.Sql.Language.Diagnostics;

/// <summary>One limit and the setting that changes it.</summary>
/// <param name="Unit">The unit of the value in messages, such as "bytes".</param>
internal readonly record struct SqlLimit(string Setting, long Value, string Unit)
{
    /// <summary>Throws if <paramref name="amount"/> is over the limit.</summary>
    /// <param name="subject">The start of the message, such as "The statement".</param>
    public void Check(long amount, string subject, SqlSpan span = default)
    {
        if (amount > Value)
        {
            throw Exceeded(subject, span);
        }
    }

    public SqlLimitException Exceeded(string subject, SqlSpan span = default) =>
        new($"{subject} exceeds the limit of {Value:N0} {Unit}. Change the statement or raise {Setting}.", span) { Setting = Setting };
}

/// <summary>The resources that one statement or query may use.</summary>
internal sealed record SqlLimits
{
    public static SqlLimits Default { get; } = new();

    /// <summary>Gets the clock for time limits and the current time. A node's service sets its own.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Gets the size of one statement in UTF-8, after variables are substituted.</summary>
    public SqlLimit StatementSize { get; init; } = new("sql.max-statement-size", 256 << 10, "bytes");

    /// <summary>Gets the depth of an expression or type, and the number of joins in a query.</summary>
    public SqlLimit Nesting { get; init; } = new("sql.max-nesting-depth", 100, "levels");

    /// <summary>Gets the time that a regular expression may spend on one value.</summary>
    public SqlLimit RegexTime { get; init; } = new("sql.regex-timeout", 1000, "ms");

    /// <summary>Gets the size of one string, byte array or collection that an expression builds.</summary>
    public SqlLimit ValueSize { get; init; } = new("sql.max-value-size", 8 << 20, "bytes");

    /// <summary>Gets the memory that one query may use for groups, sorting and state.</summary>
    public SqlLimit QueryMemory { get; init; } = new("sql.max-query-memory", 256 << 20, "bytes");

    /// <summary>Gets the size of the records that a query may fetch ahead.</summary>
    public long MaxReadAheadBytes { get; init; } = long.MaxValue;

    /// <summary>Gets the number of rows that one pull or ad-hoc query may return.</summary>
    public SqlLimit ResultRows { get; init; } = new("sql.max-result-rows", 1_000_000, "rows");

    /// <summary>Gets the time that one query may run on DuckDB.</summary>
    public SqlLimit QueryTime { get; init; } = new("sql.max-query-time", 600_000, "ms");

    /// <summary>Gets the disk space that one query on DuckDB may use for what does not fit its memory.</summary>
    public SqlLimit SpillSize { get; init; } = new("sql.max-spill-size", 8L << 30, "bytes");

    /// <summary>Gets the directory for those files, or an empty string for the system's temporary directory.</summary>
    public string SpillDirectory { get; init; } = "";

    /// <summary>Gets whether a topic's columns include the fields of envelopes and CSV lines (<c>sql.unpack-records</c>).</summary>
    public bool UnpacksRecords { get; init; } = true;

    /// <summary>Gets whether a query that ends follows the standard's rules on a topic (<c>sql.standard-rules</c>).</summary>
    public bool UsesStandardRules { get; init; } = true;
}
