using ActorBroker.Harness.Servers;
using ActorBroker.Model.Options;
using ActorBroker.ObjectStorage;
using ActorBroker.Tiering.Stores;

namespace ActorBroker.Tiering.Tests.Stores;

public sealed class BucketFixture : IAsyncLifetime
{
    public S3Server Server { get; private set; } = null!;

    public async Task InitializeAsync() => Server = await S3Server.StartAsync();

    public async Task DisposeAsync() => await Server.DisposeAsync();
}

[Trait("Category", "Server")]
public sealed class S3ObjectStoreTests(BucketFixture fixture) : ObjectStoreContract, IClassFixture<BucketFixture>
{
    private readonly string location = $"s3://{S3Server.Bucket}/tests/run={Guid.NewGuid():N}";
    private readonly S3Options options = new()
    {
        Endpoint = fixture.Server.Url,
        Region = S3Server.Region,
        AccessKey = new(S3Server.AccessKey),
        SecretKey = new(S3Server.SecretKey),
    };

    [Fact]
    public async Task A_wrong_secret_is_reported_without_the_secret_or_the_signed_url()
    {
        using var store = ObjectStores.Open(location, options with { SecretKey = new("hunter2") });
        var error = await Assert.ThrowsAsync<IOException>(() => store.PutAsync("t/x", ObjectContent.Of([1]), default));
        Assert.StartsWith("HTTP 403 SignatureDoesNotMatch", error.Message);
        Assert.DoesNotMatch("hunter2|X-Amz", error.ToString());
    }

    [Fact]
    public async Task Bytes_that_change_in_transit_fail_the_upload()
    {
        using var store = Open();
        // Empty content skips the local comparison, so only the check against the server can notice the wrong checksum.
        await Assert.ThrowsAsync<IOException>(() => store.PutAsync("t/x", ObjectContent.Of([]) with { Crc = 1 }, default));
    }

    [Fact]
    public async Task The_server_accepts_the_signatures_of_redirected_requests()
    {
        using var front = new ScriptedS3 { Script = call => S3Reply.Redirect(fixture.Server.Url + call.Target) };
        using var store = ObjectStores.Open(location, options with { Endpoint = front.Url, StorageClass = "STANDARD_IA" });
        var content = ObjectContent.Of([1, 2, 3]);

        await store.PutAsync("t/a+b c", content, default);
        await store.CopyAsync("t/a+b c", "t/copy", content.Size, content.Crc, default);
        await store.DeleteAsync("t/a+b c", default);

        Assert.Equal(["t/copy"], (await store.ListAsync("t/", null, default)).Keys);
        Assert.Equal([1, 2, 3], await store.GetAsync("t/copy", default));
    }

    [Fact]
    public async Task A_long_listing_has_pages()
    {
        using var store = Open();
        await Parallel.ForAsync(0, 1001, async (index, token) => await store.PutAsync($"t/{index}", ObjectContent.Of([1]), token));
        var first = await store.ListAsync("t/", null, default);
        var second = await store.ListAsync("t/", first.Continuation, default);
        Assert.Equal((1001, null), (first.Keys.Union(second.Keys).Count(), second.Continuation));
    }

    private protected override IObjectStore Open() => ObjectStores.Open(location, options);
}
