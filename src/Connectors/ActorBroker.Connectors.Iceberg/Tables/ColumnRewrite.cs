using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Rows;
using ActorBroker.Connectors.Iceberg.Settings;

namespace ActorBroker.Connectors.Iceberg.Tables;

/// <summary>Widens columns for which Iceberg has no promotion, by rewriting the table. See docs/decisions/0077.</summary>
internal sealed class ColumnRewrite(TableSession session, TableMetadata table)
{
    private const int MaxAttempts = 10;
    private const string NewTable = "Write the topic to a new table that has the wider type.";

    /// <summary>Returns whether a schema replaces one of the table's columns.</summary>
    /// <exception cref="ConnectDataException">It does, and the sink cannot replace that column.</exception>
    public bool IsNeededFor(IcebergType wanted)
    {
        var replaced = table.Schema.MissingFrom(wanted).Select(static column => column.Field.Id).ToHashSet();
        var sources = table.Items("partition-specs").Concat(table.Items("sort-orders"))
            .SelectMany(static order => order["fields"]?.AsArray() ?? []).Select(static field => (int)field!["source-id"]!);
        var obstacle = replaced.Count == 0 ? null
            : replaced.Overlaps(sources) ? $"the table is partitioned or sorted by it. {NewTable}"
            : table.Refs.Any(other => other.Key != session.Branch && (string?)other.Value?["type"] == "branch")
                ? "the table's other branches would lose its values. Remove those branches."
            : !session.Lake.IsUpgraded ? "the cluster's upgrade is not finalized. Raise the feature services.version to 1."
            : null;
        return obstacle is null ? replaced.Count > 0 : throw Reject(wanted, obstacle);
    }

    /// <summary>Commits the schema together with the new files, unless other writers prevent it.</summary>
    /// <param name="cause">The record that needs the schema.</param>
    public async Task RunAsync(TableMetadata next, ConnectData cause, CancellationToken cancellationToken)
    {
        IcebergTrace.Rewriting(session.Lake.Context.Logger, session.Name.Text, Describe(next.Schema));
        try
        {
            await new TableRewriter(session, table, next).RunAsync(contents => Plan(contents, next.Schema), MaxAttempts, cancellationToken);
        }
        catch (ConnectDataException error) when (error.InnerException is ColumnMisfitException misfit)
        {
            var wider = ColumnDomains.Widen(next.Schema, misfit, cause.Schema?.IsChangeEvent == true);
            if (wider is null || !IsNeededFor(wider))
            {
                throw Reject(next.Schema, "its stored values would change. Write the topic to a new table with a string column.");
            }

            await RunAsync(table.WithSchema(wider), cause, cancellationToken);
        }
    }

    private List<List<LiveFile>> Plan(TableContents contents, IcebergType wanted)
    {
        if (contents.Files.Sum(static file => file.Bytes) is var bytes && bytes > session.Lake.Options.MaxRewriteBytes)
        {
            throw Reject(wanted, $"that would rewrite {bytes} bytes. To allow it, raise {IcebergSinkOptions.RewriteSetting}.");
        }

        return contents.Files.Exists(static file => file.HasEqualityDeletes)
            ? throw Reject(wanted, "the table has equality deletes. Compact it in a query engine.")
            : contents.Files.ConvertAll(static file => (List<LiveFile>)[file]);
    }

    private ConnectDataException Reject(IcebergType wanted, string obstacle) => new($"Failed to widen {Describe(wanted)}: {obstacle}");

    private string Describe(IcebergType wanted) => string.Join(" and ",
        from old in table.Schema.MissingFrom(wanted)
        join wider in wanted.Descendants() on old.Path equals wider.Path
        select $"the column {old.Path} from {NameOf(old.Field.Type)} to {NameOf(wider.Field.Type)}");

    private static string NameOf(IcebergType type) => type.Unit ?? type.ToString();
}
