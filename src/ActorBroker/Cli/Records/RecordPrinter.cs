using ActorBroker.Client;

namespace ActorBroker.Cli.Records;

/// <summary>Prints records as they come, until enough came or none comes any more.</summary>
/// <param name="format">Null for JSON.</param>
internal sealed class RecordPrinter(CommandContext context, RecordFormat? format)
{
    private enum Outcome
    {
        Printed,
        Unmatched,
        Undecodable,
    }

    /// <summary>Null for no end.</summary>
    public long? MaxRecords { get; init; }

    /// <summary>For how long to wait for a record; null or negative for as long as it takes.</summary>
    public long? PatienceMs { get; init; }

    /// <summary>What is done with a record once it is printed.</summary>
    public Func<ConsumeResult, Task>? AfterEach { get; init; }

    /// <summary>Gets the reader that selects the records; null for all that the consumer returns.</summary>
    public ConsumeRangeReader? Range { get; init; }

    /// <summary>Gets the search that selects the records to print; null for all.</summary>
    public RecordSearch? Search { get; init; }

    /// <summary>Gets the format for records of <c>__consumer_offsets</c>, which takes precedence; null for none.</summary>
    public OffsetCommitFormat? Commits { get; init; }

    /// <summary>Gets the decoder for keys and values with a schema; null for none.</summary>
    public SchemaRecordDecoder? Decoder { get; init; }

    /// <summary>Gets the action that skips a record that cannot be decoded; null to fail the command instead.</summary>
    public Func<ConsumeResult, Task>? Skip { get; init; }

    /// <summary>Gets the action that keeps the group from committing the record at which the command stops.</summary>
    public Func<ConsumeResult, Task>? Unread { get; init; }

    public async Task RunAsync(RecordConsumer consumer, CancellationToken cancellation)
    {
        var count = 0L;
        try
        {
            while (count < (MaxRecords ?? long.MaxValue) && await NextAsync(consumer, cancellation) is { } record)
            {
                var outcome = await TryPrintAsync(record, cancellation);
                if (outcome == Outcome.Printed || Search is null)
                {
                    count++;
                }

                var finish = outcome == Outcome.Undecodable ? Skip : AfterEach;
                await (finish?.Invoke(record) ?? Task.CompletedTask);
            }

            await context.Out.FlushAsync(CancellationToken.None);
            consumer.FinishRecord();
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // Ctrl+C is how one ends a consumer.
        }

        await context.Out.FlushAsync(CancellationToken.None);
        Search?.Finish();
        await context.Error.WriteLineAsync($"Processed a total of {count} messages", CancellationToken.None);
    }

    /// <summary>What is there is written in large pieces; before waiting for more, everything is shown.</summary>
    private async Task<ConsumeResult?> NextAsync(RecordConsumer consumer, CancellationToken cancellation)
    {
        if (await ReadAsync(TimeSpan.Zero) is { } record)
        {
            return record;
        }

        await context.Out.FlushAsync(cancellation);
        return await ReadAsync(PatienceMs is { } ms and >= 0 ? TimeSpan.FromMilliseconds(ms) : Timeout.InfiniteTimeSpan);

        ValueTask<ConsumeResult?> ReadAsync(TimeSpan timeout) =>
            Range?.ReadAsync(timeout, cancellation) ?? consumer.ConsumeAsync(timeout, cancellation);
    }

    private async ValueTask<Outcome> TryPrintAsync(ConsumeResult record, CancellationToken cancellation)
    {
        try
        {
            var decoded = Decoder is null || Commits is not null ? record : await Decoder.DecodeAsync(record, cancellation);
            if (Search?.Matches(decoded) == false)
            {
                return Outcome.Unmatched;
            }

            Print(decoded);
            return Outcome.Printed;
        }
        catch (FormatException error) when (Skip is not null)
        {
            context.Warn(error.Message);
            return Outcome.Undecodable;
        }
        catch (Exception error) when (error is FormatException or CommandException or OperationCanceledException)
        {
            await (Unread?.Invoke(record) ?? Task.CompletedTask);
            cancellation.ThrowIfCancellationRequested();
            var option = record.DeliveryCount is null ? "--skip-message-on-error" : "--reject-message-on-error";
            throw new CommandException(
                error is FormatException ? $"{error.Message.TrimEnd('.')}. To continue, use {option}." : error.Message);
        }
    }

    private void Print(ConsumeResult record)
    {
        if (Commits is not null)
        {
            Commits.Print(record, context);
            return;
        }

        if (format is null)
        {
            context.JsonLine(RecordFormat.Describe(record));
            return;
        }

        var text = format.Text(record);
        if (text.Contains('\uFFFD') && context.Out is StreamWriter writer)
        {
            // Decoding may have replaced bytes that are not UTF-8.
            writer.Flush();
            writer.BaseStream.Write(format.Bytes(record));
        }
        else
        {
            context.Out.Write(text);
        }
    }
}
