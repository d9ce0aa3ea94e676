using System.Buffers;
using ActorBroker.Client;
using ActorBroker.Client.Serdes;
using ActorBroker.Connect.Serdes;
using ActorBroker.Records;

namespace ActorBroker.Connect.Runtime;

/// <summary>The converters and transforms of one task. It processes one record at a time.</summary>
internal sealed class RecordPipeline : IAsyncDisposable
{
    // Values of step. Any other is the index of a transform.
    private const int KeyStep = -1;
    private const int ValueStep = -2;
    private const int HeaderStep = -3;

    /// <summary>Carries <see cref="ConnectRecord.IsWholeRow"/> from a source's transform to the sinks.</summary>
    private const string WholeRowHeader = "__debezium.context.wholeDocument";

    private readonly PipelineSpec spec;
    private readonly List<Plugin> plugins;
    private readonly RecordConverter keys;
    private readonly RecordConverter values;
    private readonly RecordConverter headers;
    private readonly (Transform Transform, RecordPredicate? Predicate, bool Negate)[] transforms;
    private int step;

    private RecordPipeline(PipelineSpec spec, PluginContext context, List<Plugin> plugins)
    {
        (this.spec, this.plugins) = (spec, plugins);
        keys = Create<RecordConverter>(spec.Converters[ConverterRole.Key]);
        values = Create<RecordConverter>(spec.Converters[ConverterRole.Value]);
        headers = Create<RecordConverter>(spec.Converters[ConverterRole.Header]);
        transforms =
        [
            .. spec.Transforms.Select(one => (
                Create<Transform>(one.Plugin),
                one.Condition.Predicate is { Length: > 0 } alias ? Create<RecordPredicate>(spec.Predicates[alias]) : null,
                one.Condition.Negate)),
        ];

        T Create<T>(PluginSpec plugin)
            where T : Plugin
        {
            plugins.Add(plugin.Create<T>(context));
            return (T)plugins[^1];
        }
    }

    /// <summary>Gets the stage that ran last, which after an exception is the stage that failed.</summary>
    public ErrorStage Stage => step switch
    {
        KeyStep => new("KEY_CONVERTER", spec.Converters[ConverterRole.Key].Entry.Name),
        ValueStep => new("VALUE_CONVERTER", spec.Converters[ConverterRole.Value].Entry.Name),
        HeaderStep => new("HEADER_CONVERTER", spec.Converters[ConverterRole.Header].Entry.Name),
        _ => new("TRANSFORMATION", spec.Transforms[step].Plugin.Entry.Name),
    };

    public static async Task<RecordPipeline> CreateAsync(PipelineSpec spec, PluginContext context)
    {
        var plugins = new List<Plugin>();
        try
        {
            return new RecordPipeline(spec, context, plugins);
        }
        catch
        {
            await DisposeAllAsync(plugins);
            throw;
        }
    }

    /// <summary>Applies the transforms. Returns null if one drops the record.</summary>
    public ConnectRecord? Apply(ConnectRecord? record)
    {
        for (var i = 0; i < transforms.Length && record is not null; i++)
        {
            step = i;
            var (transform, predicate, negate) = transforms[i];
            if (predicate is null || predicate.Test(record) != negate)
            {
                record = transform.Apply(record);
            }
        }

        return record;
    }

    /// <summary>Serializes a source record into a buffer, and adds it to a list. It is valid until the buffer is reset.</summary>
    public async ValueTask WriteAsync(
        ConnectRecord record, ArrayBufferWriter<byte> buffer, List<ProducerRecord> output, CancellationToken cancellation)
    {
        var (topic, start) = (record.Topic, buffer.WrittenCount);
        step = KeyStep;
        var key = Slice(await keys.WriteAsync(topic, record.Key, buffer, cancellation), buffer, ref start);
        step = ValueStep;
        var value = Slice(await values.WriteAsync(topic, record.Value, buffer, cancellation), buffer, ref start);
        step = HeaderStep;
        record = record.IsWholeRow ? record with { Headers = [.. record.Headers, new(WholeRowHeader, "true")] } : record;
        var written = record.Headers.Count == 0 ? null : new RecordHeader[record.Headers.Count];
        for (var i = 0; i < written?.Length; i++)
        {
            var (name, data) = record.Headers[i];
            written[i] = new RecordHeader(name, Slice(await headers.WriteAsync(topic, data, buffer, cancellation), buffer, ref start));
        }

        output.Add(new ProducerRecord(topic, key, value, record.Partition, record.Timestamp is -1 ? null : record.Timestamp, written));
    }

    /// <summary>Deserializes a consumed record.</summary>
    public async ValueTask<ConnectRecord> ReadAsync(ConsumeResult record, CancellationToken cancellation, bool readsHeaders = true)
    {
        var topic = record.Partition.Topic;
        step = KeyStep;
        var key = await ReadAsync(keys, record, isKey: true, cancellation);
        step = ValueStep;
        var value = await ReadAsync(values, record, isKey: false, cancellation);
        step = HeaderStep;
        var read = !readsHeaders || record.Headers.Count == 0 ? [] : new ConnectHeader[record.Headers.Count];
        for (var i = 0; i < read.Length; i++)
        {
            read[i] = new ConnectHeader(record.Headers[i].Key, await headers.ReadAsync(topic, record.Headers[i].Value, cancellation));
        }

        return new ConnectRecord
        {
            Topic = topic,
            Partition = record.Partition.Partition,
            Offset = record.Offset,
            Timestamp = record.TimestampMs < 0 ? null : record.TimestampMs,
            Key = key,
            Value = value,
            Headers = read,
            IsWholeRow = read is [_, ..] && Array.Exists(read, static header => header.Name == WholeRowHeader),
        };
    }

    /// <summary>Returns a source record as another connector's converters would read it from the topic.</summary>
    public async ValueTask<ConnectRecord> RelayAsync(
        ConnectRecord record, RecordPipeline reader, ArrayBufferWriter<byte> buffer, CancellationToken cancellation)
    {
        List<ProducerRecord> written = [];
        buffer.ResetWrittenCount();
        await WriteAsync(record with { Headers = [] }, buffer, written, cancellation);
        return record with
        {
            Key = await reader.keys.ReadAsync(record.Topic, written[0].Key, cancellation),
            Value = await reader.values.ReadAsync(record.Topic, written[0].Value, cancellation),
        };
    }

    public ValueTask DisposeAsync() => new(DisposeAllAsync(plugins));

    private static ValueTask<ConnectData> ReadAsync(
        RecordConverter converter, ConsumeResult record, bool isKey, CancellationToken cancellation) =>
        converter is IFrameConverter framed && RecordFrame.Of(record, isKey) is { } frame
            ? framed.ReadAsync(record.Partition.Topic, frame, cancellation)
            : converter.ReadAsync(record.Partition.Topic, isKey ? record.Key : record.Value, cancellation);

    private static Task DisposeAllAsync(List<Plugin> plugins) => Task.WhenAll(plugins.Select(static async one => await one.DisposeAsync()));

    /// <summary>The slice stays valid when the buffer grows, because it keeps the old array.</summary>
    private static ReadOnlyMemory<byte>? Slice(bool hasValue, ArrayBufferWriter<byte> buffer, ref int start)
    {
        var bytes = buffer.WrittenMemory[start..];
        start = buffer.WrittenCount;
        return hasValue ? bytes : default(ReadOnlyMemory<byte>?);
    }
}
