using System.Text;
using ActorBroker.Engine;

namespace ActorBroker.Node.Figures;

/// <summary>Reads the values of a <c>MetricsData</c> of OpenTelemetry: of gauges and sums, and the mean of histograms.</summary>
internal static class ClientMetricValues
{
    /// <summary>Of one client.</summary>
    private const int MostMetrics = 200;

    private const int LongestName = 200;

    // Fields of MetricsData, ResourceMetrics and ScopeMetrics.
    private const int ResourceMetrics = 1;
    private const int Resource = 1;
    private const int ScopeMetrics = 2;
    private const int Metrics = 2;

    // Fields of a resource's attributes: their key, their value, and of that its text.
    private const int Key = 1;
    private const int Value = 2;
    private const int Text = 1;

    // Fields of Metric, of its data, and of their points.
    private const int Name = 1;
    private const int Gauge = 5;
    private const int Sum = 7;
    private const int Histogram = 9;
    private const int Points = 1;
    private const int AsDouble = 4;
    private const int AsInteger = 6;
    private const int HistogramCount = 4;
    private const int HistogramSum = 5;

    /// <summary>The client's group, if it says one, and its metrics by name; the values of several points are added up. What is no Protobuf gives what was read before.</summary>
    public static (string? Group, IReadOnlyDictionary<string, double> Metrics) Read(ReadOnlySpan<byte> data)
    {
        var values = new Dictionary<string, double>();
        string? group = null;
        try
        {
            var resources = new ProtobufFields(data);
            while (resources.Next())
            {
                if (resources.Field == ResourceMetrics)
                {
                    group ??= ReadResource(resources.Content, values);
                }
            }
        }
        catch (InvalidDataException)
        {
            // A client's mistake: its other metrics are shown.
        }

        return (group, values);
    }

    /// <returns>The group that the resource names.</returns>
    private static string? ReadResource(ReadOnlySpan<byte> resource, Dictionary<string, double> values)
    {
        string? group = null;
        var scopes = new ProtobufFields(resource);
        while (scopes.Next())
        {
            if (scopes.Field != ScopeMetrics)
            {
                group = scopes.Field == Resource ? GroupOf(scopes.Content) : group;
                continue;
            }

            var metrics = new ProtobufFields(scopes.Content);
            while (metrics.Next())
            {
                if (metrics.Field == Metrics && values.Count < MostMetrics)
                {
                    ReadMetric(metrics.Content, values);
                }
            }
        }

        return group;
    }

    private static string? GroupOf(ReadOnlySpan<byte> resource)
    {
        var attributes = new ProtobufFields(resource);
        while (attributes.Next())
        {
            var (isGroup, value) = (false, "");
            var pair = new ProtobufFields(attributes.Content);
            while (pair.Next())
            {
                isGroup |= pair.Field == Key && pair.Content.SequenceEqual("group_id"u8);
                value = pair.Field == Value ? TextOf(pair.Content) : value;
            }

            if (isGroup && value.Length > 0)
            {
                return value;
            }
        }

        return null;
    }

    private static string TextOf(ReadOnlySpan<byte> value)
    {
        var fields = new ProtobufFields(value);
        return fields.Next() && fields.Field == Text ? Encoding.UTF8.GetString(fields.Content[..Math.Min(fields.Content.Length, LongestName)]) : "";
    }

    private static void ReadMetric(ReadOnlySpan<byte> metric, Dictionary<string, double> values)
    {
        var (name, value) = ("", 0.0);
        var fields = new ProtobufFields(metric);
        while (fields.Next())
        {
            switch (fields.Field)
            {
                case Name:
                    name = Encoding.UTF8.GetString(fields.Content[..Math.Min(fields.Content.Length, LongestName)]);
                    break;
                case Gauge or Sum or Histogram:
                    value += SumOf(fields.Content, fields.Field == Histogram);
                    break;
            }
        }

        values[name] = values.GetValueOrDefault(name) + (double.IsFinite(value) ? value : 0);
    }

    private static double SumOf(ReadOnlySpan<byte> data, bool isHistogram)
    {
        var sum = 0.0;
        var points = new ProtobufFields(data);
        while (points.Next())
        {
            if (points.Field == Points)
            {
                sum += isHistogram ? MeanOf(points.Content) : ValueOf(points.Content);
            }
        }

        return sum;
    }

    private static double ValueOf(ReadOnlySpan<byte> point)
    {
        var fields = new ProtobufFields(point);
        var value = 0.0;
        while (fields.Next())
        {
            value = fields.Field switch { AsDouble => BitConverter.UInt64BitsToDouble(fields.Number), AsInteger => (long)fields.Number, _ => value };
        }

        return value;
    }

    private static double MeanOf(ReadOnlySpan<byte> point)
    {
        var fields = new ProtobufFields(point);
        var (count, sum) = (0UL, 0.0);
        while (fields.Next())
        {
            count = fields.Field == HistogramCount ? fields.Number : count;
            sum = fields.Field == HistogramSum ? BitConverter.UInt64BitsToDouble(fields.Number) : sum;
        }

        return count == 0 ? 0 : sum / count;
    }
}
