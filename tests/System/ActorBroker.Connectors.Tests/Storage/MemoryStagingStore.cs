using ActorBroker.Connect;
using ActorBroker.Connectors.Storage.Writing;

namespace ActorBroker.Connectors.Tests.Storage;

/// <summary>A store for the tests of formats, layout and rotation, which need no server.</summary>
internal sealed class MemoryStagingStore : IStagingStore
{
    /// <summary>Valid S3 settings, with an endpoint that is never contacted.</summary>
    public static readonly string[] Defaults =
    [
        "store.url=http://127.0.0.1:1", "s3.region=us-east-1", "aws.access.key.id=a", "aws.secret.access.key=b", "s3.bucket.name=b",
        SinkGroup.JsonFormat, "flush.size=1000",
    ];

    private readonly Dictionary<string, byte[]> staged = [];
    private readonly Dictionary<string, byte[]> manifests = [];

    public SortedDictionary<string, byte[]> Files { get; } = new(StringComparer.Ordinal);

    public List<int> PartLengths { get; } = [];

    public SinkGroup Group(params string[] settings) => new(SinkGroup.Settings([.. Defaults, .. settings])) { Store = this };

    public Task<StagedFile> BeginAsync(SinkPartition partition, string path, CancellationToken cancellationToken)
    {
        var file = new StagedFile(path, $"{Guid.NewGuid()}", 0, []);
        staged[file.Id] = [];
        return Task.FromResult(file);
    }

    public Task<StagedFile> UploadAsync(StagedFile file, ArraySegment<byte> part, CancellationToken cancellationToken)
    {
        var earlier = staged.GetValueOrDefault(file.Id) ?? throw new IOException("No such upload.");
        PartLengths.Add(part.Count);
        staged[file.Id] = [.. earlier.AsSpan(0, (int)file.Length), .. part];
        return Task.FromResult(file with { Length = staged[file.Id].Length });
    }

    public Task<bool> PublishAsync(StagedFile file, CancellationToken cancellationToken)
    {
        if (staged.Remove(file.Id, out var content))
        {
            Files[file.Path] = content;
        }

        return Task.FromResult(Files.ContainsKey(file.Path));
    }

    public Task DiscardAsync(StagedFile file, CancellationToken cancellationToken) => Task.FromResult(staged.Remove(file.Id));

    public Task<List<StagedFile>> ListStagedAsync(SinkPartition partition, CancellationToken cancellationToken) =>
        Task.FromResult(staged.Keys.Select(id => new StagedFile("", id, 0, [])).ToList());

    public Task<Dictionary<SinkPartition, long>> FindEndOffsetsAsync(string topic, CancellationToken cancellationToken) =>
        Task.FromResult(new Dictionary<SinkPartition, long>());

    public IAsyncEnumerable<string> ListPublishedAsync(string directory, CancellationToken cancellationToken) =>
        Files.Keys.Where(path => path.StartsWith(directory + "/", StringComparison.Ordinal)).ToList().ToAsyncEnumerable();

    public Task MoveAsync(string path, string destination, CancellationToken cancellationToken) =>
        Task.FromResult(Files.Remove(path, out var content) && Files.TryAdd(destination, content));

    public Task WriteManifestAsync(string name, byte[] content, CancellationToken cancellationToken) =>
        Task.FromResult(manifests[name] = content);

    public Task<byte[]> ReadManifestAsync(string name, CancellationToken cancellationToken) =>
        Task.FromResult(manifests.GetValueOrDefault(name) ?? throw new FileNotFoundException(name));

    public Task DeleteManifestAsync(string name, CancellationToken cancellationToken) => Task.FromResult(manifests.Remove(name));

    public void Dispose()
    {
        // Tasks share the store, and it holds nothing to release.
    }
}
