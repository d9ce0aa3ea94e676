using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.Events;
using ActorBroker.Connectors.MySql.History;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>Rows that wait for the stream to reach the position after their query.</summary>
internal sealed class BinlogChunk(IncrementalRequest request, int catalogVersion)
{
    private readonly Dictionary<object, int> indexes = new(ConnectValueComparer.Instance);

    public IncrementalRequest Request { get; } = request;

    public int CatalogVersion { get; } = catalogVersion;

    public TableConverter? Table { get; set; }

    public int[] Identity { get; set; } = [];

    public List<object?[]?> Rows { get; } = [];

    public List<(string Place, Exception Cause)> Rejected { get; } = [];

    public string[]? LastKey { get; set; }

    public bool HasMore { get; set; }

    public string? Problem { get; set; }

    public BinlogPosition? End { get; set; }

    public CaptureRequest? Verification { get; init; }

    /// <summary>Gets the number of rows that were read. Those after them stand for keys without a row.</summary>
    public int Existing { get; private set; } = int.MaxValue;

    public void AddMissing(IEnumerable<object?[]> requested)
    {
        Existing = Rows.Count;
        foreach (var row in requested.Where(row => !indexes.ContainsKey(IdentityOf(row))))
        {
            Add(row, null);
        }
    }

    public void Add(object?[] row, Exception? failure)
    {
        if (failure is null)
        {
            indexes[IdentityOf(row)] = Rows.Count;
            Rows.Add(row);
        }
        else
        {
            Rejected.Add((Table!.Describe(row), failure));
        }
    }

    public void Changed(object?[] row)
    {
        if (indexes.Remove(IdentityOf(row), out var index))
        {
            Rows[index] = null;
        }
    }

    // The stream pads the fraction of a TIMESTAMP, and a query does not.
    private object?[] IdentityOf(object?[] row) => Array.ConvertAll(Identity, index =>
        Table!.Definition.Columns[index].Type.Kind == MySqlTypeKind.Timestamp && row[index] is string text
            ? DateTimeOffset.Parse(text, System.Globalization.CultureInfo.InvariantCulture).UtcTicks
            : row[index]);
}
