using ActorBroker.Connect;
using ActorBroker.Connect.Testing;

namespace ActorBroker.Connectors.Tests.Postgres;

public sealed class CdcValidationTests(CdcServer server) : CdcTestBase(server)
{
    [Fact]
    public async Task Validation_names_the_setting_at_fault()
    {
        await SqlAsync("SELECT pg_create_logical_replication_slot('other', 'test_decoding')::text; CREATE ROLE plain LOGIN");
        string[] mistakes =
        [
            "database.dbname=missing", "database.user=missing", "database.user=plain", "slot.name=other", "slot.name=Not valid",
            "plugin.name=test_decoding", "topic.prefix=a b", "table.include.list=(", "message.key.columns=t", "column.mask.with.x.chars=a",
            "column.mask.hash.CRC.with.salt.a=b", "snapshot.select.statement.overrides=public.t", "slot.failover=true",
            "unavailable.value.placeholder=hex:z", "replica.identity.autoset.values=t:ALL", $"database.hostname={Server.DataDirectory}",
            $"database.sslrootcert={Server.DataDirectory}/missing",
        ];

        foreach (var mistake in mistakes)
        {
            Assert.Equal(mistake.Split('=')[0], await RejectedAsync(mistake));
        }

        Assert.Equal("publication.name", await RejectedAsync("publication.autocreate.mode=disabled"));
        await Assert.ThrowsAsync<ArgumentException>(() =>
            Create().AlterOffsetsAsync([new(Partition, new Dictionary<string, object?> { ["lsn"] = "0/1" })], default));
    }

    [Fact]
    public async Task Validation_warns_about_tables_without_a_replica_identity_and_changes_nothing()
    {
        await SqlAsync("CREATE TABLE keyless (n int); CREATE TABLE whole (n int); ALTER TABLE whole REPLICA IDENTITY FULL");

        await Create().ValidateAsync(default);

        Assert.Contains("rejects UPDATE and DELETE on public.keyless", Assert.Single(Log.Split('\n')));
        Assert.Equal(0L, await SqlAsync("SELECT (SELECT count(*) FROM pg_publication) + (SELECT count(*) FROM pg_replication_slots)"));
    }

    [Fact]
    public async Task A_second_connector_cannot_use_the_same_slot()
    {
        await SnapshotAsync();
        await ChangesAsync();
        Set("slot.max.retries=0");
        await using var second = new SourceHarness(Create);

        Assert.Contains("in use", (await Assert.ThrowsAsync<PluginSettingsException>(second.ReadBatchAsync)).Message);
    }

    [Fact]
    public async Task A_role_with_minimal_privileges_streams_over_mutual_tls()
    {
        using var certificates = new TestCertificates();
        using var untrusted = new TestCertificates();
        var (host, client) = (certificates.Issue("CN=localhost"), certificates.Issue("CN=reader", isClient: true));
        await Server.WriteFileAsync("server.crt", host.ExportCertificatePem());
        await Server.WriteFileAsync("server.key", TestCertificates.KeyOf(host));
        await Server.WriteFileAsync("root.crt", certificates.Root.ExportCertificatePem());
        await Server.WriteFileAsync("postgresql.auto.conf", "ssl = on\nssl_ca_file = 'root.crt'");
        await Server.WriteFileAsync("pg_hba.conf", "hostssl all reader all scram-sha-256 clientcert=verify-full\nhost all all all trust");
        await CrashServerAsync();
        await SqlAsync("CREATE ROLE reader LOGIN REPLICATION PASSWORD 'a;b=''c'; GRANT SELECT ON t TO reader; INSERT INTO t VALUES (1)");
        Set("database.user=reader", "database.password=a;b='c", "database.sslmode=verify-full",
            $"database.sslrootcert={certificates.RootFile}",
            $"database.sslcert={certificates.Write("client.crt", client.ExportCertificatePem())}",
            $"database.sslkey={certificates.Write("client.key", TestCertificates.KeyOf(client))}");

        Assert.Equal("database.password", await RejectedAsync("database.password="));
        Assert.Equal("database.hostname", await RejectedAsync($"database.sslrootcert={untrusted.RootFile}"));
        Assert.Equal("database.sslkey", await RejectedAsync($"database.sslkey={certificates.Write("client.pk8", [0x30, 0x81])}"));
        Assert.Contains("as a privileged user", (await Assert.ThrowsAsync<PluginSettingsException>(SnapshotAsync)).Message);

        await StopAsync();
        await SqlAsync("CREATE PUBLICATION dbz_publication FOR TABLE t");
        Assert.Equal("r1", Brief(await SnapshotAsync()));
        Assert.Equal("c2", Brief(await ChangesAsync("INSERT INTO t VALUES (2)")));
        await Server.SqlAsync(Database, "ALTER SYSTEM RESET ssl; SELECT pg_reload_conf()");
    }

    private async Task<string> RejectedAsync(string setting)
    {
        var name = setting.Split('=')[0];
        var valid = Settings.GetValueOrDefault(name);
        Set(setting);
        var error = await Assert.ThrowsAsync<PluginSettingsException>(() => Create().ValidateAsync(default));
        Settings[name] = valid;
        return Assert.Single(error.Errors).Setting;
    }
}
