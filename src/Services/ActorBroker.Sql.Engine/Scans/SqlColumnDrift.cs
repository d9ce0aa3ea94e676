using ActorBroker.Client;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Scans;

/// <summary>Decides whether a query can continue when a record has other columns than the sample, after its header was sent.</summary>
internal static class SqlColumnDrift
{
    public const string InferenceProperty = "schema.inference";

    public const string Advice = $"To infer the columns from all records first, SET '{InferenceProperty}' = 'full'.";

    /// <summary>Fails unless the rows of the wider columns still fit the header: numbers may widen, and structs may gain fields.</summary>
    public static void Check(IReadOnlyList<SqlSourceColumn> header, IReadOnlyList<SqlSourceColumn> wider, ConsumeResult cause)
    {
        CheckNames(header.Select(static column => column.Name), wider.Select(static column => column.Name), cause);
        if (header.Zip(wider).FirstOrDefault(static pair => pair.First.Name != pair.Second.Name || !Fits(pair.First.Type, pair.Second.Type))
            is ({ } old, { } next))
        {
            throw Failure(cause, $"The column {old.Name} is {next.Type}, not {old.Type}.");
        }
    }

    public static void CheckNames(IEnumerable<string> header, IEnumerable<string> wider, ConsumeResult cause)
    {
        if (wider.Except(header).FirstOrDefault() is { } added)
        {
            throw Failure(cause, $"The result lacks the column {added}.");
        }
    }

    public static SqlException Failure(ConsumeResult cause, string problem, SqlException? inner = null) => new(
        $"The record of {cause.Partition} at offset {cause.Offset} differs from the sampled ones. {problem} {Advice}",
        inner?.Span ?? default,
        inner);

    private static bool Fits(SqlType declared, SqlType actual) => (declared.Kind, actual.Kind) switch
    {
        (SqlTypeKind.Struct, SqlTypeKind.Struct) =>
            declared.Fields.All(field => actual.IndexOfField(field.Name) is >= 0 and var at && Fits(field.Type, actual.Fields[at].Type)),
        (SqlTypeKind.Array, SqlTypeKind.Array) or (SqlTypeKind.Map, SqlTypeKind.Map) => Fits(declared.Element, actual.Element),
        _ => declared == actual || (declared.IsNumeric && actual.IsNumeric),
    };
}
