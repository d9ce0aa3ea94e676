using System.Security.Cryptography.X509Certificates;
using ActorBroker.Model.Security;

namespace ActorBroker.Guarantees.Tests.Encryption;

[Trait("Category", "Slow")]
public sealed class StoredSecretTests : SecretSite
{
    [Fact]
    public async Task Secrets_from_before_the_key_are_encrypted_and_rotated_and_leave_no_copy()
    {
        var site = await StartAsync("data", null);
        Assert.DoesNotContain("in the clear", await DoctorAsync(site));
        await AddServiceSecretsAsync(site);
        var useLink = await AddMetadataSecretsAsync(site);
        var findings = await DoctorAsync(site);
        Assert.All(["lines", "jobs", "east", "broker 1"], name => Assert.Matches($@"\({name}\) in .* are stored in the clear", findings));
        Assert.NotEmpty(FilesWith("data", Password));
        Assert.NotEmpty(FilesWith("data", EntityKey));

        await RestartAsync(site.Entry, OldKey);
        await UntilAllUseAsync(site, OldKey);
        await UntilErasedAsync(site, Password, EntityKey);
        Assert.DoesNotContain("in the clear", await DoctorAsync(site));

        await RestartAsync(site.Entry, NewKey, OldKey);
        await UntilAllUseAsync(site, NewKey);
        await RestartAsync(site.Entry, NewKey);
        await UseServiceSecretsAsync(site);
        await useLink();
        Assert.DoesNotContain("encryption key", await DoctorAsync(site));
        await UntilErasedAsync(site, $"{IdOf(OldKey)}:");
    }

    [Fact]
    public async Task A_wrong_or_missing_key_stops_the_node_and_encryption_can_be_turned_off()
    {
        var site = await StartAsync("data", OldKey);
        await AddServiceSecretsAsync(site);
        var useLink = await AddMetadataSecretsAsync(site);
        Assert.Empty(FilesWith("data", Password, EntityKey, OldKey));

        var missing = await Assert.ThrowsAsync<EncryptionException>(() => RestartAsync(site.Entry));
        var wrong = await Assert.ThrowsAsync<EncryptionException>(() => RestartAsync(site.Entry, NewKey));
        Assert.Contains($"{IdOf(OldKey)}, but no key is given", missing.Message);
        Assert.Contains($"{IdOf(OldKey)}, but the given keys are {IdOf(NewKey)}", wrong.Message);

        await RestartAsync(site.Entry, "none", OldKey);
        await UntilAllUseAsync(site, null);
        await RestartAsync(site.Entry);
        await UseServiceSecretsAsync(site);
        await useLink();
    }

    [Fact]
    public async Task The_secrets_of_a_lost_key_are_named_and_can_be_entered_again()
    {
        var site = await StartAsync("data", OldKey);
        await AddServiceSecretsAsync(site);
        await UseServiceSecretsAsync(site);

        await RestartAsync(site.Entry, NewKey, $"lost:{IdOf(OldKey)}");
        await Eventually.Holds(async () => $"{await site.CallAsync("GET", "/connect/connectors/lines/status", null, default)}"
            .Contains(IdOf(OldKey), StringComparison.Ordinal));
        var patch = await Assert.ThrowsAsync<HttpRequestException>(
            () => site.CallAsync("PATCH", "/connect/connectors/lines/config", new { topic = "other" }, default));
        Assert.Contains(IdOf(OldKey), patch.Message);
        Assert.Contains($"need the encryption key {IdOf(OldKey)}, which is missing on node 1", await DoctorAsync(site));

        await AddServiceSecretsAsync(site);
        await UseServiceSecretsAsync(site);
        await UntilAllUseAsync(site, NewKey);
    }

    [Fact]
    public async Task A_cluster_changes_its_key_only_when_every_broker_has_it()
    {
        var site = await StartAsync("data", OldKey, nodes: 3);
        Assert.Equal(IdOf(OldKey), (await ReportOfAsync(site)).ActiveKey);
        await RestartAsync(site.Kafka.Nodes[0], NewKey, OldKey);
        await AddServiceSecretsAsync(site);
        var useLink = await AddMetadataSecretsAsync(site);
        await UntilAllUseAsync(site, OldKey);
        Assert.Contains($"node 1 is {IdOf(NewKey)}, but the cluster uses {IdOf(OldKey)}", await DoctorAsync(site));

        await RestartAsync(site.Kafka.Nodes[1], NewKey, OldKey);
        await RestartAsync(site.Kafka.Nodes[2], NewKey, OldKey);
        await UntilAllUseAsync(site, NewKey);
        await useLink();
    }

    [Fact]
    public async Task A_listener_opens_its_store_with_an_encrypted_password_after_a_rotation()
    {
        using var authority = new TestCertificates();
        var site = await StartAsync("data", OldKey, configure: options => options.Tls = true);
        var store = authority.Write("trust.p12", authority.Root.Export(X509ContentType.Pkcs12, Password));
        Assert.True(await SetAsync("password", Password));
        Assert.Empty(FilesWith("data", Password));

        await RestartAsync(site.Entry, NewKey, OldKey);
        await UntilAllUseAsync(site, NewKey);
        await RestartAsync(site.Entry, NewKey);

        Assert.True(await SetAsync("location", store));
        Assert.False(await SetAsync("password", "another"));

        Task<bool> SetAsync(string name, string value) =>
            site.TrySetAsync(ConfigResource.Broker(1), $"listener.name.ssl.ssl.truststore.{name}", value);
    }

    [Fact]
    public async Task A_value_that_is_already_encrypted_is_rejected()
    {
        var site = await StartAsync("data", OldKey);
        var value = Configuration.EncryptionBinder.Parse(OldKey, "keys").Encrypt(Password, "sasl.password of link east");

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => site.RunAsync(
            "links", "--create", "--link", "east", "--source", site.Kafka.BootstrapServers, "--topics", "orders",
            "--source-property", $"sasl.password={value}"));

        Assert.Contains("already encrypted", error.Message);
        Assert.False(await site.TrySetAsync(ConfigResource.Broker(1), "listener.name.plaintext.plain.sasl.jaas.config", value));
    }

    private Task UntilErasedAsync(Site site, params string[] texts) => Eventually.Holds(
        async () =>
        {
            site.Kafka.Advance(TimeSpan.FromSeconds(10));
            await Task.Delay(Flow.Backoff);
            return FilesWith("data", texts) is [];
        },
        "no file has the secrets",
        () => string.Join(", ", FilesWith("data", texts)));
}
