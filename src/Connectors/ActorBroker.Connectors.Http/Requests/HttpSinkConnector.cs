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

    /// <summary>The last finished offsets of the current write.</summary>
    private readonly Dictionary<SinkPartition, long> finished = [];
    private readonly ConnectJsonWriter json = new();
    private RequestFormatter formatter = null!;
    private HttpRetryPolicy retryPolicy = null!;
    private SinkTaskContext task = null!;
    private RejectedRecords rejected = null!;
    private HttpEndpointClient? client;
    private SinkReportTopic? results;
    private SinkReportTopic? errors;
    private int retries;
    private long uncommittedSince;

    public override ValueTask StartAsync(SinkTaskContext task, CancellationToken cancellationToken)
    {
        (this.task, rejected) = (task, new(Context, task));
        return default;
    }

    public override async ValueTask WriteAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        List<RequestPart> batch = [];
        uncommittedSince = Context.Time.GetTimestamp();
        finished.Clear();
        foreach (var record in records)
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
                Finish(record);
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
    }

    public override ValueTask CloseAsync(IReadOnlyList<SinkPartition> partitions, CancellationToken cancellationToken)
    {
        retries = 0;
        return default;
    }

    public override ValueTask DisposeAsync()
    {
        client?.Dispose();
        return base.DisposeAsync();
    }

    protected override void Configure()
    {
        formatter = new(Options, Context);
        retryPolicy = new(Options);
        results = ReportTopic("reporter.result.topic.name", new(Options.ResultTopic, Options.ResultPartitions, Options.ResultReplicas));
        errors = ReportTopic("reporter.error.topic.name", new(Options.ErrorTopic, Options.ErrorPartitions, Options.ErrorReplicas));
        client = new(Options, Context, formatter);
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
                return formatter.Format(record);
        }
    }

    /// <summary>Sends the batch, and clears it.</summary>
    private async Task SendAsync(List<RequestPart> batch, CancellationToken cancellationToken)
    {
        if (batch.Count == 0)
        {
            return;
        }

        await task.ConfirmLeaseAsync(cancellationToken);
        var reply = await client!.SendAsync(batch, cancellationToken);
        var records = batch.ConvertAll(static part => part.Source);

        if (reply.IsUncertain)
        {
            task.MarkUncertain(records[0]);
        }

        // A repeated deletion finds nothing to delete.
        if (reply.IsSuccess || (batch[0].Body is null && reply.Status is 404 or 410))
        {
            await ReportAsync(results, Options.ResultFormat, records, reply.Body, cancellationToken);
        }
        else if (retryPolicy.DelayAfter(reply, retries++) is { } delay)
        {
            throw new RetriableConnectException(reply.ToString()) { RetryAfter = delay };
        }
        else if (Options.OnError == "fail" && (reply.IsTransient || reply.Status is 401 or 403 or 407))
        {
            // The record may be fine, so the task restarts until the endpoint accepts it.
            throw new HttpRequestException(
                $"Failed to write offset {records[0].Offset} of {records[0].Origin}: {reply} "
                + "To skip records that fail, even in an outage, set behavior.on.error=log.");
        }
        else
        {
            await RejectAsync(records, reply.ToString(), cancellationToken);
        }

        retries = 0;
        records.ForEach(Finish);
        batch.Clear();
        if (Context.Time.GetElapsedTime(uncommittedSince).TotalSeconds >= CommitIntervalSeconds)
        {
            await CommitFinishedAsync(cancellationToken);
        }
    }

    private void Finish(SinkRecord record)
    {
        finished[record.Origin] = record.Offset;
        task.MarkWritten(record);
    }

    /// <summary>Commits within a write. Otherwise, one that is too slow would send the same records after each restart.</summary>
    private async Task CommitFinishedAsync(CancellationToken cancellationToken)
    {
        uncommittedSince = Context.Time.GetTimestamp();
        foreach (var (partition, offset) in finished)
        {
            await task.CommitAsync(partition, new(offset + 1, ""), cancellationToken);
        }
    }

    private async Task RejectAsync(List<SinkRecord> records, string reason, CancellationToken cancellationToken)
    {
        await ReportAsync(errors, Options.ErrorFormat, records, reason, cancellationToken);
        foreach (var record in records)
        {
            await rejected.HandleAsync(record, reason, Options.OnError, "behavior.on.error=log", cancellationToken);
        }
    }

    private async Task ReportAsync(
        SinkReportTopic? topic, string format, List<SinkRecord> records, string text, CancellationToken cancellationToken)
    {
        if (topic is not null)
        {
            var value = format == "json" ? json.Payload(text).ToArray() : Encoding.UTF8.GetBytes(text);
            foreach (var record in records)
            {
                await task.PublishAsync(topic, record, value, cancellationToken);
            }
        }
    }
}
