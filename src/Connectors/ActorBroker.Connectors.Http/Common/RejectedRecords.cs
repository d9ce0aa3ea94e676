using ActorBroker.Connect;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connectors.Http.Common;

/// <summary>Applies a <c>behavior.on.*</c> setting to records that cannot be written.</summary>
internal sealed class RejectedRecords(PluginContext context, SinkTaskContext task)
{
    private readonly bool toleratesErrors =
        "all".Equals(context.ConnectorSettings.GetValueOrDefault("errors.tolerance")?.Trim(), StringComparison.OrdinalIgnoreCase);

    /// <param name="behavior"><c>fail</c>, <c>ignore</c>, or another value to log. As in Java, <c>fail</c> beats errors.tolerance.</param>
    /// <param name="skipSetting">The setting that would skip the record.</param>
    public async Task HandleAsync(
        SinkRecord record, string reason, string behavior, string skipSetting, CancellationToken cancellationToken)
    {
        if (behavior == "fail")
        {
            throw task.Reject(record, reason, skipSetting);
        }

        if (behavior != "ignore")
        {
            context.Logger.RecordSkipped(record.Offset, record.Origin, reason);
        }

        if (toleratesErrors)
        {
            await task.ReportAsync(record, new ConnectDataException(reason), cancellationToken);
        }
    }
}
