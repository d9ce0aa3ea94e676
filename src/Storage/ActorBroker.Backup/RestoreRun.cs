using ActorBroker.Client;
using ActorBroker.Model.Security;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Backup;

/// <summary>The steps of a restore. All of them can be repeated until the topics get their final settings.</summary>
internal sealed class RestoreRun(BatchClient client, ITransferProgress progress, IReadOnlyList<TopicRestore> topics, bool includeGroups)
{
    private readonly List<(TopicRestore Topic, PartitionRestore Partition)> partitions =
        [.. topics.SelectMany(static topic => topic.Partitions.Select(partition => (topic, partition)))];

    public ILookup<(string Id, bool IsShare), (PartitionRestore Target, SavedGroupOffset Saved)> Groups { get; } =
        (includeGroups ? topics : [])
        .SelectMany(static topic => topic.Partitions).SelectMany(static target => target.Log.Saved.Groups.Select(saved => (target, saved)))
        .ToLookup(static offset => (offset.saved.Group, offset.saved.IsShare));

    public required List<ExportedCredential> Users { get; init; }

    public required IReadOnlyList<AclBinding> Acls { get; init; }

    /// <summary>Finds conflicts with the target cluster without changing it. The topics must be planned.</summary>
    public async Task CheckAsync(CancellationToken cancellation)
    {
        foreach (var group in Groups.Count > 0 ? await client.Admin.ListGroupsAsync(cancellation: cancellation) : [])
        {
            var isShare = group.Type.Equals("share", StringComparison.OrdinalIgnoreCase);
            if (Groups.Contains((group.GroupId, !isShare)))
            {
                throw new BackupException($"Group {group.GroupId} already exists as a {group.Type} group. Delete it, or use --no-groups.");
            }

            if (Groups.Contains((group.GroupId, isShare)) && group.State is not ("Empty" or GroupDescription.Dead))
            {
                throw new BackupException($"Group {group.GroupId} has active members. Stop them, or use --no-groups.");
            }
        }

        await CheckSecurityAsync(cancellation);
        await progress.RunAsync(
            ("Comparing with the interrupted restore", partitions.Sum(static one => one.Partition.Existing), "records"),
            partitions.Where(static one => one.Partition.Existing > 0),
            static (one, token) => one.Partition.CompareAsync(one.Topic.Existing!.TopicId, token), cancellation);
    }

    public async Task WriteAsync(CancellationToken cancellation)
    {
        try
        {
            foreach (var topic in topics)
            {
                await topic.PrepareAsync(cancellation);
            }

            await progress.RunAsync(
                ("Restoring", partitions.Sum(static one => one.Partition.Log.Records - one.Partition.Existing), "records"), partitions,
                static (one, token) => one.Topic.WriteAsync(one.Partition, token), cancellation);
            await WriteGroupsAsync(cancellation);
            await WriteUsersAsync(cancellation);
            var changes = topics.ToDictionary(static topic => ConfigResource.Topic(topic.Name), static topic => topic.FinalChanges());
            foreach (var result in await client.Admin.AlterConfigsAsync(changes, cancellation: cancellation))
            {
                KafkaException.ThrowIf(result.Error, $"Failed to configure topic {result.Item.Name}. {result.Message}");
            }
        }
        catch (Exception error) when (error is KafkaException or IOException or OperationCanceledException)
        {
            throw new BackupException($"{error.Message.TrimEnd('.', ' ')}. The restore is incomplete. Run the same command to resume it.");
        }

        // ACLs come last, because they can revoke the permissions that the other steps need.
        foreach (var chunk in Acls.Chunk(1000))
        {
            foreach (var result in await client.Admin.Acls.CreateAsync(chunk, cancellation))
            {
                KafkaException.ThrowIf(result.Error, $"Everything but the ACLs was restored. Retry with --exclude '.*'. {result.Message}");
            }
        }
    }

    private async Task CheckSecurityAsync(CancellationToken cancellation)
    {
        foreach (var existing in Users.Count > 0 ? await client.Admin.Users.DescribeAsync(cancellation: cancellation) : [])
        {
            // Adding another mechanism to an existing user would make an old password valid again.
            if (Users.RemoveAll(user => user.Name == existing.Name) > 0)
            {
                progress.Warn($"User {existing.Name} already exists and keeps the current password.");
            }
        }

        try
        {
            if (Acls.Count > 0)
            {
                await client.Admin.Acls.DescribeAsync(AclFilter.Of(Acls[0]), cancellation);
            }
        }
        catch (KafkaException error) when (error.Error == ErrorCode.SecurityDisabled)
        {
            throw new BackupException("The backup has ACLs, but the cluster has no authorizer. Enable the authorizer, or use --no-acls.");
        }
    }

    private async Task WriteGroupsAsync(CancellationToken cancellation)
    {
        foreach (var group in Groups)
        {
            var offsets = group.ToDictionary(
                static one => one.Target.Partition,
                static one => new OffsetAndMetadata(one.Target.Translate(one.Saved), -1, one.Saved.Metadata));
            await client.Cluster.RetryAsync(
                async token =>
                {
                    var results = group.Key.IsShare
                        ? await client.Admin.ShareGroups.AlterOffsetsAsync(
                            group.Key.Id, offsets.ToDictionary(static one => one.Key, static one => one.Value.Offset), token)
                        : await client.Admin.AlterGroupOffsetsAsync(group.Key.Id, offsets, token);
                    foreach (var result in results)
                    {
                        KafkaException.ThrowIf(result.Error, $"Failed to set the offset of group {group.Key.Id} in {result.Item}.");
                    }

                    return results;
                },
                cancellation);
        }
    }

    private async Task WriteUsersAsync(CancellationToken cancellation)
    {
        foreach (var user in Users)
        {
            var upsertion = new AlterUserScramCredentialsRequest.ScramCredentialUpsertion
            {
                Name = user.Name,
                Mechanism = (sbyte)(ScramImport.MechanismOffset + (int)user.Mechanism),
                Iterations = user.Credential.Iterations,
                Salt = user.Credential.Salt,
                SaltedPassword = ScramImport.KeysOf(user.Credential),
            };
            var response = await client.Cluster.AtControllerAsync<AlterUserScramCredentialsResponse>(
                _ => new AlterUserScramCredentialsRequest { Upsertions = [upsertion] },
                static response => response.Results.Select(static result => result.ErrorCode), cancellation);
            if (response.Results[0].ErrorCode == ErrorCode.UnsupportedSaslMechanism)
            {
                throw new BackupException("The cluster cannot import password hashes. Upgrade it, or resume the restore with --no-users.");
            }

            KafkaException.ThrowIf(
                response.Results[0].ErrorCode, $"Failed to restore user {user.Name}. {response.Results[0].ErrorMessage}");
        }
    }
}
