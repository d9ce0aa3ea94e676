using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connectors.Http.Common;

namespace ActorBroker.Connectors.Http.Requests;

/// <summary>Sends records to an HTTP endpoint, one request at a time, so that retries preserve their order.</summary>
[Plugin("io.confluent.connect.http.HttpSinkConnector")]
internal sealed class HttpSinkConnector : SinkConnector<HttpSinkOptions>
{
    private const int CommitIntervalSeconds = 5;

    /// <summary>The last finished offsets of the current write. The worker waits out a backoff, and then repeats the whole write.</summary>
    private readonly Dictionary<SinkPartition, long> _finished = [];
    private readonly ConnectJsonWriter _json = new();
    private RequestFormatter _formatter = null!;
    private HttpRetryPolicy _retryPolicy = null!;
    private SinkTaskContext _task = null!;
    private RejectedRecords _rejected = null!;
    private HttpEndpointClient? _client;
    private SinkReportTopic? _results;
    private SinkReportTopic? _errors;
    private int _retries;
    private long _uncommittedSince;

    public override ValueTask StartAsync(SinkTaskContext task, CancellationToken cancellationToken)
    {
        (_task, _rejected) = (task, new(Context, task));
        return default;
    }

    public override async ValueTask WriteAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        List<RequestPart> batch = [];
        _uncommittedSince = Context.Time.GetTimestamp();
        foreach (var record in records.Where(record => record.Offset > _finished.GetValueOrDefault(record.Origin, -1)))
        {
            RequestPart? part;
            try
            {
                part = Format(record);
            }
            catch (ConnectDataException error)
            {
                await SendAsync(batch, cancellationToken);
                await RejectAsync([record], error.Message, cancellationToken);
                _finished[record.Origin] = record.Offset;
                continue;
            }

            if (part is not null)
            {
                if (batch is [var first, ..] && (batch.Count == Options.BatchMaxSize || !part.CanJoin(first)))
                {
                    await SendAsync(batch, cancellationToken);
                }

                batch.Add(part);
            }
        }

        await SendAsync(batch, cancellationToken);
        if (records.Count > 0)
        {
            _finished.Clear();
        }
    }

    public override ValueTask CloseAsync(IReadOnlyList<SinkPartition> partitions, CancellationToken cancellationToken)
    {
        _retries = 0;
        foreach (var partition in partitions)
        {
            _finished.Remove(partition);
        }

        return default;
    }

    public override ValueTask DisposeAsync()
    {
        _client?.Dispose();
        return base.DisposeAsync();
    }

    protected override void Configure()
    {
        _formatter = new(Options, Context);
        _retryPolicy = new(Options);
        _results = ReportTopic("reporter.result.topic.name", new(Options.ResultTopic, Options.ResultPartitions, Options.ResultReplicas));
        _errors = ReportTopic("reporter.error.topic.name", new(Options.ErrorTopic, Options.ErrorPartitions, Options.ErrorReplicas));
        _client = new(Options, Context, _formatter);
    }

    private SinkReportTopic? ReportTopic(string setting, SinkReportTopic topic)
    {
        var (name, settings) = (topic.Name.Replace("${connector}", Context.ConnectorName), Context.ConnectorSettings);
        if (name.Length == 0)
        {
            return null;
        }

        var isInput = settings.GetValueOrDefault("topics")?.Split(',', StringSplitOptions.TrimEntries).Contains(name) == true
            || (settings.GetValueOrDefault("topics.regex") is { } regex
                && JavaRegex.FromSetting("topics.regex", regex.Trim()).IsMatch(name));
        return isInput || name.Length > 249 || !name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-')
            ? throw new PluginSettingsException(setting, "Expected the name of a topic that the connector does not read.")
            : topic with { Name = name };
    }

    private RequestPart? Format(SinkRecord record)
    {
        switch (record.Record.Value.Value is null ? Options.OnNull : null)
        {
            case "fail":
                throw new ConnectDataException("The value is null, and behavior.on.null.values is fail.");
            case "log":
                Context.Logger.RecordSkipped(record.Offset, record.Origin, "The value is null.");
                return null;
            case "ignore":
                return null;
            default:
                return _formatter.Format(record);
        }
    }

    /// <summary>Sends the batch, and clears it.</summary>
    private async Task SendAsync(List<RequestPart> batch, CancellationToken cancellationToken)
    {
        if (batch.Count == 0)
        {
            return;
        }

        var reply = await _client!.SendAsync(batch, cancellationToken);
        var records = batch.ConvertAll(static part => part.Source);

        // A repeated deletion finds nothing to delete.
        if (reply.IsSuccess || (batch[0].Body is null && reply.Status is 404 or 410))
        {
            await ReportAsync(_results, Options.ResultFormat, records, reply.Body, cancellationToken);
        }
        else if (_retryPolicy.DelayAfter(reply, _retries++) is { } delay)
        {
            throw new RetriableConnectException(reply.ToString()) { RetryAfter = delay };
        }
        else
        {
            await RejectAsync(records, reply.ToString(), cancellationToken);
        }

        _retries = 0;
        records.ForEach(record => _finished[record.Origin] = record.Offset);
        batch.Clear();
        if (Context.Time.GetElapsedTime(_uncommittedSince).TotalSeconds >= CommitIntervalSeconds)
        {
            await CommitFinishedAsync(cancellationToken);
        }
    }

    /// <summary>Commits within a write. Otherwise, one that fails or is too slow would send the same records after each restart.</summary>
    private async Task CommitFinishedAsync(CancellationToken cancellationToken)
    {
        _uncommittedSince = Context.Time.GetTimestamp();
        foreach (var (partition, offset) in _finished)
        {
            await _task.CommitAsync(partition, new(offset + 1, ""), cancellationToken);
        }
    }

    private async Task RejectAsync(List<SinkRecord> records, string reason, CancellationToken cancellationToken)
    {
        await ReportAsync(_errors, Options.ErrorFormat, records, reason, cancellationToken);
        if (Options.OnError == "fail")
        {
            await CommitFinishedAsync(cancellationToken);
        }

        foreach (var record in records)
        {
            await _rejected.HandleAsync(record, reason, Options.OnError, "behavior.on.error=log", cancellationToken);
        }
    }

    private async Task ReportAsync(
        SinkReportTopic? topic, string format, List<SinkRecord> records, string text, CancellationToken cancellationToken)
    {
        if (topic is not null)
        {
            var value = format == "json" ? _json.Payload(text).ToArray() : Encoding.UTF8.GetBytes(text);
            foreach (var record in records)
            {
                await _task.PublishAsync(topic, record, value, cancellationToken);
            }
        }
    }
}
