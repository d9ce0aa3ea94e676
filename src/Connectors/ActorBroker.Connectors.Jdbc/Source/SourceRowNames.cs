using System.Data.Common;
using System.Globalization;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connectors.Jdbc.Databases;

namespace ActorBroker.Connectors.Jdbc.Source;

/// <summary>Names rows for error messages, by their key if they have one.</summary>
internal sealed class SourceRowNames(TableQuery query, string[] key)
{
    public static async Task<SourceRowNames> CreateAsync(
        SqlDatabase database, TableQuery query, List<SqlColumn> columns, CancellationToken cancellationToken)
    {
        var table = query is { IdColumn: null, Table: { } name } ? await database.DescribeTableAsync(name, cancellationToken) : null;
        var unique = table?.UniqueKeys.FirstOrDefault()?.Columns ?? [];
        return new(query, [.. columns.Select(static column => column.Name).Where(one => one == query.IdColumn || unique.Contains(one))]);
    }

    /// <param name="number">The row's place in the result, from 1.</param>
    public string Of(DbDataReader row, long number) =>
        Of(number, column => Convert.ToString(row.GetValue(row.GetOrdinal(column)), CultureInfo.InvariantCulture));

    /// <inheritdoc cref="Of(DbDataReader, long)"/>
    public string Of(ConnectStruct row, long number) => Of(number, column => JavaText.Of(row[column]));

    private string Of(long number, Func<string, string?> value) => key is []
        ? $"row {number} of this poll of {query}"
        : $"the row of {query} with {string.Join(", ", key.Select(column => $"{column}={value(column)}"))}";
}
