using System.Security.Cryptography;
using ActorBroker.Harness.Servers;
using ActorBroker.Model.Options;
using ActorBroker.ObjectStorage;
using ActorBroker.Tiering.Stores;

namespace ActorBroker.Tiering.Tests.Stores;

/// <summary>Servers that redirect, reject checksums, encrypt or use a private CA.</summary>
public sealed class S3CompatibilityTests : IDisposable
{
    private const string Checksum = "x-amz-checksum-crc32c";

    private static readonly byte[] Bytes = RandomNumberGenerator.GetBytes(1_500_000);

    private readonly ScriptedS3 server = new();

    public void Dispose() => server.Dispose();

    [Theory]
    [InlineData(400, "InvalidArgument")]
    [InlineData(400, "InvalidRequest")]
    [InlineData(501, "NotImplemented")]
    public async Task A_rejected_checksum_header_is_omitted_from_then_on(int status, string code)
    {
        server.Script = call => call[Checksum] is null ? null : S3Reply.Error(status, code);
        using var store = Open(OptionsOf(server));

        await store.PutAsync("a", ObjectContent.Of(Bytes), default);
        await store.PutAsync("b", ObjectContent.Of([]), default);

        Assert.Equal(["PUT a", "PUT a", "GET a", "PUT b", "GET b"], server.Calls.Select(static call => $"{call.Method} {call.Key}"));
        Assert.Equal(Bytes, server.Objects["a"]);
    }

    [Theory]
    [InlineData("BadDigest", 1)]
    [InlineData("KMS.NotFoundException", 2)]
    public async Task Another_error_does_not_turn_the_checksum_off(string code, int attempts)
    {
        server.Script = _ => S3Reply.Error(400, code);
        using var store = Open(OptionsOf(server));
        Assert.Contains(code, (await Assert.ThrowsAnyAsync<Exception>(() => store.PutAsync("a", ObjectContent.Of([1]), default))).Message);
        server.Script = static _ => null;

        await store.PutAsync("a", ObjectContent.Of([1]), default);

        Assert.NotNull(server.Calls.ElementAt(attempts)[Checksum]);
    }

    [Fact]
    public async Task The_checksum_header_can_be_turned_off()
    {
        using var store = Open(OptionsOf(server) with { SendChecksum = false });

        await store.PutAsync("a", ObjectContent.Of([1]), default);

        Assert.All(server.Calls, static call => Assert.Null(call[Checksum]));
    }

    [Theory]
    [InlineData(301)]
    [InlineData(307)]
    [InlineData(308)]
    public async Task Every_request_follows_a_redirect_with_its_body_and_a_new_signature(int status)
    {
        using var target = new ScriptedS3();
        server.Script = call => S3Reply.Redirect(target.Url + call.Target, status);
        using var store = Open(OptionsOf(server));

        await CopyAndReadAsync(store);

        Assert.Equal(["b"], target.Objects.Keys);
        Assert.All(target.Calls, static call => Assert.Equal(("key", null), (call.AccessKey, call.Query["X-Amz-Signature"])));
        Assert.Empty(target.Calls.Select(static call => call["Authorization"])
            .Intersect(server.Calls.Select(static call => call["Authorization"])));
    }

    [Fact]
    public async Task A_redirect_loop_ends_without_showing_the_signature()
    {
        server.Script = call => S3Reply.Redirect(server.Url + call.Target);
        using var store = Open(OptionsOf(server));

        var error = await Assert.ThrowsAsync<ObjectStoreException>(() => store.PutAsync("a", ObjectContent.Of([1]), default));

        Assert.EndsWith($"redirected more than 5 times, last to {server.Url}. Check the endpoint.", error.Message);
    }

    [Fact]
    public async Task A_private_CA_is_trusted_only_if_it_is_configured_and_HTTPS_is_never_left()
    {
        using var authority = new TestCertificates();
        using var secure = new ScriptedS3(authority.Issue("CN=store"));
        using var distrustful = Open(OptionsOf(secure));
        using var misconfigured = Open(OptionsOf(secure) with { TrustStore = authority.RootFile + ".missing" });
        using var store = Open(OptionsOf(secure) with { TrustStore = authority.RootFile });

        Assert.Contains("certificate", await FailureOfAsync(distrustful));
        Assert.Contains("Failed to read the trust store", await FailureOfAsync(misconfigured));
        await CopyAndReadAsync(store);
        secure.Script = call => S3Reply.Redirect(server.Url + call.Target);
        Assert.Contains("does not use HTTPS", await FailureOfAsync(store));
        Assert.Empty(server.Calls);
    }

    [Fact]
    public async Task Uploads_and_copies_get_the_encryption_and_the_storage_class()
    {
        using var store = Open(OptionsOf(server) with { Encryption = "aws:kms", KmsKeyId = "alias/records", StorageClass = "GLACIER_IR" });

        await CopyAndReadAsync(store);

        var writes = server.Calls.Where(static call => call.Method == "PUT").ToList();
        string[] names = ["x-amz-server-side-encryption", "x-amz-server-side-encryption-aws-kms-key-id", "x-amz-storage-class"];
        Assert.Equal(2, writes.Count);
        Assert.All(writes, call => Assert.Equal(["aws:kms", "alias/records", "GLACIER_IR"], names.Select(name => call[name])));
        Assert.All(names, name => Assert.Contains(name, writes[0].Query["X-Amz-SignedHeaders"]));
    }

    [Fact]
    public async Task An_archived_object_is_explained()
    {
        server.Script = static _ => S3Reply.Error(403, "InvalidObjectState");
        using var store = Open(OptionsOf(server));

        Assert.Contains("lifecycle rule", (await Assert.ThrowsAsync<ObjectStoreException>(() => store.GetAsync("a", default))).Message);
    }

    internal static S3Options OptionsOf(ScriptedS3 server) =>
        new() { Endpoint = server.Url, AccessKey = new("key"), SecretKey = new("secret") };

    internal static IObjectStore Open(S3Options options) =>
        ObjectStores.OpenWithTimeout("s3://records", options, new(), Eventually.Deadline, TimeProvider.System);

    internal static async Task<string> FailureOfAsync(IObjectStore store) =>
        (await Assert.ThrowsAsync<ObjectStoreException>(() => store.PutAsync("a", ObjectContent.Of([1]), default))).Message;

    private static async Task CopyAndReadAsync(IObjectStore store)
    {
        var content = ObjectContent.Of(Bytes);
        await store.PutAsync("a", content, default);
        await store.CopyAsync("a", "b", content.Size, content.Crc, default);
        await store.DeleteAsync("a", default);
        Assert.True((await store.GetAsync("b", default)).SequenceEqual(Bytes));
    }
}
