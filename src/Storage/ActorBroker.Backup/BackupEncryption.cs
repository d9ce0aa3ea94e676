using ActorBroker.Model.Security;

namespace ActorBroker.Backup;

/// <summary>The steps of a backup and a restore that concern encryption keys.</summary>
internal static class BackupEncryption
{
    /// <summary>Replaces the files that earlier runs wrote without a key. The cluster may no longer have their records.</summary>
    public static async Task EncryptEarlierFilesAsync(
        IBackupWriter writer, BackupManifest manifest, ITransferProgress progress, CancellationToken cancellation)
    {
        if (manifest.AllFiles().Any(static file => file.Segment is not null))
        {
            progress.Warn("The tiered segments that the backup refers to are not encrypted with its key.");
        }

        if (manifest.AllFiles().Where(IsClear).Sum(static file => file.Bytes) is > 0 and var bytes)
        {
            var partitions = manifest.Topics.SelectMany(static topic => topic.Partitions.Select((_, index) => (topic.Partitions, index)));
            await progress.RunAsync(("Encrypting", bytes, "bytes"), partitions, EncryptAsync, cancellation);
        }

        async ValueTask EncryptAsync((SavedPartition[] All, int Index) partition, CancellationToken token)
        {
            List<SavedFile> files = [];
            foreach (var file in partition.All[partition.Index].Files)
            {
                files.Add(IsClear(file) ? await CopyAsync(writer, file, progress, token) : file);
            }

            partition.All[partition.Index] = partition.All[partition.Index] with { Files = files };
        }
    }

    /// <summary>Returns what a reader of the backup's files gets without a key.</summary>
    public static List<string> ListClearContents(BackupManifest manifest) => manifest.KeyId is not null ? [] :
    [
        "all records",
        .. manifest.Users is [_, ..] ? ["the password hashes of users"] : Array.Empty<string>(),
        .. from secrets in manifest.Cluster?.Secrets ?? [] where secrets.KeyId is null select $"{secrets}",
    ];

    /// <summary>Returns the secrets in the cluster's topics; null if the broker does not report them to this principal.</summary>
    public static async Task<IEnumerable<StoredSecrets>?> ReadSecretsAsync(BatchClient client, CancellationToken cancellation)
    {
        var report = await ReadReportAsync(client, cancellation);
        return report?.Secrets.Where(static secrets => secrets.Topic is not null).Concat(
            from topic in report.UnreadTopics
            where report.ActiveKey is not null
            select new StoredSecrets("the secrets", topic, report.ActiveKey, "if there are any"));
    }

    /// <exception cref="BackupException">The target lacks a key for the secrets in one of the topics.</exception>
    public static async Task CheckTargetAsync(
        BatchClient client, BackupManifest manifest, IEnumerable<string> topics, ITransferProgress progress, CancellationToken cancellation)
    {
        foreach (var secrets in manifest.Cluster?.Secrets?.Where(one => one.KeyId is not null && topics.Contains(one.Topic)) ?? [])
        {
            var need = $"In the backup, {secrets} need the encryption key {secrets.KeyId}";
            if (await ReadReportAsync(client, cancellation) is not { } target)
            {
                progress.Warn($"{need}. Checking that this cluster has it needs this release, and DescribeConfigs on the cluster.");
            }
            else if (!target.Keys.Contains(secrets.KeyId) && !target.LostKeys.Contains(secrets.KeyId))
            {
                throw new BackupException($"{need}, which this cluster does not have. Nothing was restored. Add the key to "
                    + $"encryption.keys-file on every node, or the entry lost:{secrets.KeyId} to restore without these secrets.");
            }
        }
    }

    private static bool IsClear(SavedFile file) => file is { Key: null, Segment: null };

    private static async Task<SecretsReport?> ReadReportAsync(BatchClient client, CancellationToken cancellation) =>
        SecretsReport.Parse(await client.TryReadBrokerEntryAsync(SecretsReport.EntryName, cancellation));

    private static async Task<SavedFile> CopyAsync(
        IBackupWriter writer, SavedFile file, ITransferProgress progress, CancellationToken cancellation)
    {
        var id = Guid.CreateVersion7();
        using var copy = new EncryptedFile(writer.CreateFile(id));
        await foreach (var block in writer.ReadAsync(file, cancellation))
        {
            copy.Write(block.Span);
            progress.Advance(block.Length);
        }

        await copy.CompleteAsync(cancellation);
        return file with { Id = id, Key = copy.Key };
    }
}
