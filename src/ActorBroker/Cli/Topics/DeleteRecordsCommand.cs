using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Model.Inventories;
using ActorBroker.Protocol;

namespace ActorBroker.Cli.Topics;

/// <summary><c>delete-records</c>, with the options of kafka-delete-records.</summary>
internal sealed class DeleteRecordsCommand(CommandContext context)
{
    private readonly ClusterAccess access = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<bool> yes = CommonOptions.Yes();
    private readonly Option<string?> file = CommonOptions.Text(
        "--offset-json-file",
        "file",
        "The offsets to delete up to: {\"partitions\":[{\"topic\":\"t\",\"partition\":0,\"offset\":7}]}. Records before each "
        + "offset are deleted; -1 means the high watermark.");

    public static Command Build(CommandContext context)
    {
        var self = new DeleteRecordsCommand(context);
        var command = new Command("delete-records", "Delete the records of partitions up to a given offset.")
        {
            self.file, self.yes, self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var offsets = PartitionsFile.Read(CommonOptions.Required(arguments, file), static partition => partition["offset"].Int64());
        await using var admin = access.Admin(arguments);
        var parts = offsets.Select(static one => one.Value < 0 ? $"{one.Key}" : $"{one.Key} below {one.Value}");
        await context.ConfirmDeletionAsync(
            $"Delete records of {string.Join(", ", parts)}?", arguments.GetValue(yes),
            () => new DeletionPreview(admin, cancellation).OfRecordsAsync(offsets), cancellation);
        var asJson = arguments.GetValue(json);
        if (!asJson)
        {
            context.Line("Executing records delete operation");
        }

        var results = (await admin.DeleteRecordsAsync(offsets, cancellation)).OrderBy(static one => one.Item.Partition.Topic, StringComparer.Ordinal).ThenBy(static one => one.Item.Partition.Partition).ToArray();
        if (asJson)
        {
            context.Json(results.Select(static one => new
            {
                one.Item.Partition.Topic, one.Item.Partition.Partition, LowWatermark = one.Succeeded ? one.Item.LowWatermark : (long?)null, Error = one.Succeeded ? null : one.Error.KafkaName(),
            }));
        }
        else
        {
            context.Line("Records delete operation completed:");
            foreach (var one in results)
            {
                context.Line($"partition: {one.Item.Partition}\t{(one.Succeeded ? $"low_watermark: {one.Item.LowWatermark}" : $"error: {one.Error.KafkaName()}: {one.Error.Message()}")}");
            }
        }

        // The response has no error messages.
        var rejected = results.Where(static one => one.Error == ErrorCode.PolicyViolation).Select(static one => one.Item.Partition.Topic);
        foreach (var (topic, ownership) in await TopicOwnership.ReadAsync(admin, rejected, cancellation))
        {
            context.Warn(ownership.IsProtected ? ownership.Owner.Explain(topic, TopicCall.DeleteRecords) : null);
        }

        return results.All(static one => one.Succeeded) ? ExitCode.Ok : ExitCode.Failed;
    }
}
