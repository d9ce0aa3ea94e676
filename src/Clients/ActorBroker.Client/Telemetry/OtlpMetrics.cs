using System.Buffers.Binary;
using System.Text;
using ActorBroker.Records;

namespace ActorBroker.Client;

/// <summary>Writes a <c>MetricsData</c> of OpenTelemetry in Protobuf, each metric with one point.</summary>
/// <param name="wanted">How the names begin of those that are written; * for all.</param>
/// <param name="sinceMs">The beginning of the time that sums are about, milliseconds since 1970.</param>
internal sealed class OtlpMetrics(IReadOnlyList<string> wanted, long sinceMs, long nowMs, bool isDelta) : IDisposable
{
    // Fields of MetricsData, ResourceMetrics, Resource and ScopeMetrics.
    private const int ResourceMetrics = 1;
    private const int Resource = 1;
    private const int Attributes = 1;
    private const int ScopeMetrics = 2;
    private const int Scope = 1;
    private const int Metrics = 2;

    // Fields of Metric and of its data.
    private const int Name = 1;
    private const int Gauge = 5;
    private const int Sum = 7;
    private const int Points = 1;
    private const int Temporality = 2;
    private const int IsMonotonic = 3;

    // Fields of a point, of an attribute and of its value.
    private const int Since = 2;
    private const int Time = 3;
    private const int AsDouble = 4;
    private const int AsInteger = 6;
    private const int PointAttributes = 7;
    private const int Key = 1;
    private const int Value = 2;
    private const int Text = 1;

    private const ulong Delta = 1;
    private const ulong Cumulative = 2;

    private const int Varint = 0;
    private const int Fixed64 = 1;
    private const int LengthDelimited = 2;

    private readonly PooledBytes metrics = new();

    public void AddGauge(string name, double value, int? node = null)
    {
        if (IsWanted(name))
        {
            using PooledBytes point = PointOf(AsDouble, BitConverter.DoubleToUInt64Bits(value), node), gauge = new();
            Append(gauge, Points, point.Span);
            AddMetric(name, Gauge, gauge);
        }
    }

    /// <summary>What only grows.</summary>
    public void AddSum(string name, long value)
    {
        if (IsWanted(name))
        {
            using PooledBytes point = PointOf(AsInteger, (ulong)value, null), sum = new();
            Append(sum, Points, point.Span);
            Append(sum, Temporality, isDelta ? Delta : Cumulative);
            Append(sum, IsMonotonic, 1UL);
            AddMetric(name, Sum, sum);
        }
    }

    /// <summary>All of them, with the attributes of whom they are about; empty when there are none.</summary>
    public byte[] ToArray(IReadOnlyList<(string Name, string? Value)> attributes)
    {
        if (metrics.Length == 0)
        {
            return [];
        }

        using PooledBytes resource = new(), scope = new(), ofScope = new(), ofResource = new(), all = new();
        foreach (var (name, value) in attributes)
        {
            if (value is not null)
            {
                AppendAttribute(resource, Attributes, name, value);
            }
        }

        Append(scope, Name, Encoding.UTF8.GetBytes(ClientTelemetry.Name));
        Append(ofScope, Scope, scope.Span);
        ofScope.Append(metrics.Span);
        Append(ofResource, Resource, resource.Span);
        Append(ofResource, ScopeMetrics, ofScope.Span);
        Append(all, ResourceMetrics, ofResource.Span);
        return all.Span.ToArray();
    }

    public void Dispose() => metrics.Dispose();

    private bool IsWanted(string name)
    {
        foreach (var beginning in wanted)
        {
            if (beginning == "*" || name.StartsWith(beginning, StringComparison.Ordinal))
            {
                return true;
            }
        }

        return false;
    }

    private PooledBytes PointOf(int field, ulong value, int? node)
    {
        const ulong nanosecondsOfOne = 1_000_000;
        var point = new PooledBytes();
        AppendFixed(point, Since, (ulong)sinceMs * nanosecondsOfOne);
        AppendFixed(point, Time, (ulong)nowMs * nanosecondsOfOne);
        AppendFixed(point, field, value);
        if (node is { } id)
        {
            AppendAttribute(point, PointAttributes, "node_id", id.ToString());
        }

        return point;
    }

    private void AddMetric(string name, int kind, PooledBytes data)
    {
        using var metric = new PooledBytes();
        Append(metric, Name, Encoding.UTF8.GetBytes(name));
        Append(metric, kind, data.Span);
        Append(metrics, Metrics, metric.Span);
    }

    private static void AppendAttribute(PooledBytes target, int field, string name, string value)
    {
        using PooledBytes text = new(), attribute = new();
        Append(text, Text, Encoding.UTF8.GetBytes(value));
        Append(attribute, Key, Encoding.UTF8.GetBytes(name));
        Append(attribute, Value, text.Span);
        Append(target, field, attribute.Span);
    }

    /// <summary>A text or a message.</summary>
    private static void Append(PooledBytes target, int field, ReadOnlySpan<byte> content)
    {
        AppendVarint(target, (ulong)((field << 3) | LengthDelimited));
        AppendVarint(target, (ulong)content.Length);
        target.Append(content);
    }

    private static void Append(PooledBytes target, int field, ulong number)
    {
        AppendVarint(target, (ulong)((field << 3) | Varint));
        AppendVarint(target, number);
    }

    private static void AppendFixed(PooledBytes target, int field, ulong number)
    {
        AppendVarint(target, (ulong)((field << 3) | Fixed64));
        BinaryPrimitives.WriteUInt64LittleEndian(target.Reserve(sizeof(ulong)), number);
        target.Commit(sizeof(ulong));
    }

    private static void AppendVarint(PooledBytes target, ulong number)
    {
        for (; number >= 0x80; number >>= 7)
        {
            target.Append((byte)(number | 0x80));
        }

        target.Append((byte)number);
    }
}
