using System.Buffers.Text;
using ActorBroker.Client;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Testing;
using static ActorBroker.Mqtt.Tests.Raw.Packets;

namespace ActorBroker.Mqtt.Tests.Protocol;

public sealed class SecurityTests : RawTest
{
    private const string Password = "secret";

    [Theory]
    [InlineData(4, 4, 5)]
    [InlineData(5, 0x86, 0x87)]
    [Trait("Category", "Slow")]
    public async Task A_login_needs_a_valid_password_and_cannot_take_another_users_session(int version, int badPassword, int notAuthorized)
    {
        await StartSecuredAsync();
        var login = As("admin", version) with { IsClean = false, Expiry = 1000 };
        var holder = await SubscriberAsync(Topic, 1, login);

        Assert.Equal(badPassword, await RejectionOfAsync(login with { Password = "wrong" }));
        Assert.Equal(badPassword, await RejectionOfAsync(login with { User = "unknown" }));
        Assert.Contains(await RejectionOfAsync(login with { Password = null }), new[] { badPassword, notAuthorized });
        Assert.Equal(notAuthorized, await RejectionOfAsync(login with { User = null, Password = null }));
        Assert.Equal(notAuthorized, await RejectionOfAsync(login with { User = "alice", IsClean = true }));

        await holder.PublishAsync(Topic, "m");
        Assert.Equal("m", await holder.DrainTextAsync());
    }

    [Fact]
    public async Task A_removed_user_cannot_connect()
    {
        await StartSecuredAsync();
        await Kafka.Admin.Users.SetPasswordAsync("device", Password, ScramMechanism.Sha512);
        await Cluster.SyncAsync();
        await ConnectAsync(As("device"));

        await Kafka.Admin.Users.RemovePasswordAsync("device", ScramMechanism.Sha512);
        await Cluster.SyncAsync();

        Assert.Equal(0x86, await RejectionOfAsync(As("device")));
    }

    [Fact]
    public async Task A_password_without_a_user_name_is_a_token_whose_expiry_ends_the_connection()
    {
        await StartSecuredAsync(static options => options.Config("mqtt.permissions", "allow all %u").Sasl =
            new() { EnabledMechanisms = ["PLAIN", "OAUTHBEARER"], OAuthBearer = new() { AllowsUnsecured = true } });
        Assert.Equal(0x86, await RejectionOfAsync(WithToken(hours: -1)));
        var client = await ConnectAsync(WithToken(hours: 1));
        Assert.Equal((0, 0x87), (await client.TryPublishAsync(new("tom")), await client.TryPublishAsync(new("admin"))));

        await Kafka.SettleAsync();
        Kafka.Advance(TimeSpan.FromHours(2));

        // DISCONNECT cannot have the code for a wrong password.
        await client.ExpectClosedAsync(0x87, 0x98, 0xA0);

        Login WithToken(int hours)
        {
            var expiry = Kafka.Now.AddHours(hours).ToUnixTimeSeconds();
            string[] parts = ["""{"alg":"none"}""", $$"""{"sub":"tom","iat":1,"exp":{{expiry}}}""", ""];
            return new() { Password = string.Join('.', parts.Select(static part => Base64Url.EncodeToString(Utf8(part)))) };
        }
    }

    [Fact]
    public async Task A_client_certificate_names_the_user()
    {
        using var certificates = new TestCertificates();
        using var server = certificates.Issue("CN=localhost");
        using var carol = certificates.Issue("CN=carol", isClient: true);
        var tls = new TlsOptions
        {
            KeyStore = new() { Certificates = server.ExportCertificatePem(), Key = new(TestCertificates.KeyOf(server)) },
            TrustStore = new() { Certificates = certificates.Root.ExportCertificatePem() },
            ClientAuthentication = ClientAuthentication.Requested,
        };
        await StartAsync(1, options =>
        {
            var catalog = options.User("admin", Password).Config("mqtt.permissions", "allow all %u/#").Catalog;
            (options.Tls, options.Catalog) = (true, node => catalog(node with { Mqtt = node.Mqtt with { Tls = tls } }));
        });
        var (known, unknown) =
            (await DialAsync(tls: certificates.ClientOptions(carol)), await DialAsync(tls: certificates.ClientOptions()));

        // A user name without a password proves nothing.
        Assert.Equal((0, 0x87), (await known.LoginAsync(new() { User = "admin" }), await unknown.LoginAsync(new())));
        Assert.Equal((0, 0x87), (await known.TryPublishAsync(new("CN=carol/a")), await known.TryPublishAsync(new("admin/a"))));
    }

    [Fact]
    public async Task Publishing_needs_Write_and_subscribing_needs_Read_on_the_Kafka_topic()
    {
        await StartSecuredAsync(static options => options.Config("mqtt.rules", "in/#=in,out/#=out")
            .Acl(Allow("in", AclOperation.Write)).Acl(Allow("out", AclOperation.Read)));
        var (alice, admin) = (await ConnectAsync(As("alice")), await ConnectAsync(As("admin")));

        Assert.Equal((0, 0x87), (await alice.TryPublishAsync(new("in/a")), await alice.TryPublishAsync(new("out/a"))));
        Assert.Equal((0x87, 0x87), (await alice.TrySubscribeAsync("in/#"), await alice.TrySubscribeAsync("$share/g/#")));
        await admin.PublishAsync("in/retained", "secret", retain: true);
        await alice.SubscribeAsync("#");
        await admin.PublishAsync("in/live", "secret");
        await admin.UnsubscribeAsync("none");
        await admin.PublishAsync("out/a", "public");

        Assert.Equal("public", (await alice.ReceiveAsync()).Payload);
        await Cluster.ExpectDroppedAsync("denied", 2);
    }

    [Fact]
    public async Task A_denial_has_its_code_in_each_version_and_stores_nothing()
    {
        await StartSecuredAsync(static options => options.Acl(Allow("unused", AclOperation.Read)));
        var (client, old) = (await ConnectAsync(As("alice")), await ConnectAsync(As("alice", 4)));
        var will = new Message(Topic, "will");

        Assert.Equal((0x87, 0x80), (await client.TrySubscribeAsync(Topic), await old.TrySubscribeAsync(Topic)));
        await client.PublishAsync(Topic, "m", 0);
        Assert.Equal(
            (0x87, 0x87), (await client.TryPublishAsync(new(Topic, "m", 1, true)), await client.TryPublishAsync(new(Topic, "m", 2))));
        await old.PublishAsync(new Message(Topic));
        Assert.Equal(0x87, await RejectionOfAsync(As("alice") with { Will = will }));
        var withWill = As("alice", 4) with { Will = will };
        await ConnectAsync(withWill);

        // The takeover would wait until the will is published.
        await ConnectAsync(withWill with { Will = null });

        Assert.Empty(await Kafka.RecordsAsync("mqtt"));
        await Cluster.ExpectDroppedAsync("rejected", 5);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_revoked_permission_ends_publishing_deliveries_and_stored_subscriptions()
    {
        await StartSecuredAsync(static options =>
            options.Acl(Allow("unused", AclOperation.Read)).Acl(Allow("mqtt", AclOperation.Read)).Acl(Allow("mqtt", AclOperation.Write)));
        var offline = await OfflineSubscriberAsync(Topic, 1, As("alice") with { IsClean = false, Expiry = 1000 });
        var (alice, admin) = (await SubscriberAsync(Topic, 1, As("alice")), await ConnectAsync(As("admin")));

        // A connection caches its decisions for a second, and then forgets all. A denied publish shows that it has.
        await alice.PublishAsync("probe", "");
        await Kafka.Admin.Acls.DeleteAsync([new() { ResourceName = "mqtt" }]);
        await Eventually.Holds(async () => await alice.TryPublishAsync(new("probe")) == 0x87);
        await admin.PublishAsync(Topic, "secret");

        foreach (var client in new[] { alice, await ConnectAsync(offline) })
        {
            await client.UnsubscribeAsync("none");
            await client.SendAsync(Ping);
            await client.ExpectAsync(Kind.PingResp);
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Messages_of_an_unreadable_Kafka_topic_do_not_fill_an_offline_session()
    {
        await StartSecuredAsync(static options =>
            options.Acl(Allow("own", AclOperation.Read)).Config("mqtt.rules", "own=own").Config("mqtt.max-queued-messages", "3"));
        var login = await OfflineSubscriberAsync("#", 1, As("alice") with { IsClean = false, Expiry = 1000 });
        await OfflineAsync(1);
        var admin = await ConnectAsync(As("admin"));
        await admin.PublishAllAsync([.. Numbered(5), new("own", "hers")]);
        await admin.UnsubscribeAsync("none");

        Assert.Equal("hers", (await (await ConnectAsync(login)).ReceiveAsync()).Payload);
    }

    [Fact]
    public async Task Permissions_confine_a_device_to_its_own_topics()
    {
        await StartSecuredAsync(static options => options.Config(
            "mqtt.permissions",
            """["allow all users/%u/#", "allow publish devices/%c", "deny all users/%u/private", "allow all # for User:admin"]"""));
        var (alice, admin) = (await ConnectAsync(As("alice") with { Id = "d1" }), await ConnectAsync(As("admin")));

        foreach (var (topic, code) in new[]
        {
            ("users/alice", 0), ("users/alice/a/b", 0), ("devices/d1", 0), ("devices/d2", 0x87), ("users/bob/a", 0x87),
            ("users/alice2", 0x87), ("users/alice/private", 0x87), ("users/%u/a", 0x87),
        })
        {
            Assert.Equal((topic, code), (topic, await alice.TryPublishAsync(new(topic))));
        }

        foreach (var filter in new[] { "users/bob/#", "$share/g/users/#", "devices/d1", "users/alice/private", "$share/g/users/bob/#" })
        {
            Assert.True(await alice.TrySubscribeAsync(filter) >= 0x80, filter);
        }

        Assert.Equal(0x87, await RejectionOfAsync(As("alice") with { Will = new("users/bob/status") }));
        await admin.PublishAsync("users/alice/private", "retained", retain: true);
        await alice.SubscribeAsync("users/#");
        await admin.PublishAsync("users/bob/public", "not hers");
        await admin.PublishAsync("users/alice/private", "live");
        await admin.PublishAsync("users/alice/public", "public");
        Assert.Equal("public", (await alice.ReceiveAsync()).Payload);
    }

    [Fact]
    public async Task A_name_with_a_wildcard_or_a_separator_gains_nothing()
    {
        string[] names = ["+", "#", "bob/a", "/", "$SYS", "%c"];
        await StartSecuredAsync(options =>
        {
            options.Config("mqtt.permissions", """["allow all u/%u/#", "allow all c/%c/#", "allow all %c/status"]""");
            Array.ForEach(names, name => options.User(name, Password));
        });

        foreach (var login in names.SelectMany(static name => new[] { As(name) with { Id = "bob" }, As("alice") with { Id = name } }))
        {
            var client = await ConnectAsync(login);
            string[] topics =
                ["u/bob/a", "u/bob/a/b", "u///a", "$SYS/status", .. login.Id == "bob" ? [] : new[] { "c/bob/a", "c/bob/a/b" }];
            foreach (var topic in topics)
            {
                Assert.Equal((login, topic, 0x87), (login, topic, await client.TryPublishAsync(new(topic))));
            }

            // A wide filter is accepted where it overlaps the rule for a plain name.
            string[] wide = login switch
            {
                { User: "+" or "#" or "bob/a" or "/" } => ["u/+/#", "u/#"],
                { Id: "+" or "#" or "bob/a" or "/" } => ["c/+/#", "c/#", "+/status"],
                _ => [],
            };
            foreach (var filter in topics.Concat(wide))
            {
                Assert.Equal((login, filter, 0x87), (login, filter, await client.TrySubscribeAsync(filter)));
            }

            // The session must have ended before another user can have its client id.
            await client.DisconnectAsync();
        }
    }

    [Fact]
    public async Task An_unchecked_user_name_gains_nothing_and_a_deny_rule_has_the_code_that_Paho_expects()
    {
        await StartAsync("""permissions=["allow all u/%u/#", "allow all test/#", "deny subscribe test/nosubscribe"]""");
        var client = await ConnectAsync(new() { User = "bob", Password = "unchecked" });

        Assert.Equal(0x87, await client.TryPublishAsync(new("u/bob/a")));
        Assert.Equal(0x80, await client.TrySubscribeAsync("test/nosubscribe"));
        await client.PublishAsync("test/nosubscribe", "m");
    }

    [Theory]
    [InlineData("producer_byte_rate")]
    [InlineData("consumer_byte_rate")]
    [Trait("Category", "Slow")]
    public async Task A_quota_slows_a_client_and_loses_nothing(string quota)
    {
        const int count = 12;
        await StartSecuredAsync();
        await Kafka.Admin.Quotas.AlterAsync([QuotaSubject.User("alice")], [new(quota, 10_000)]);
        await Cluster.SyncAsync();
        var client = await SubscriberAsync(Topic, 1, As("alice"));
        var start = Kafka.Now;

        var transfer = Task.Run(async () =>
        {
            for (var index = 0; index < count; index++)
            {
                await client.PublishAsync(Topic, $"{index}".PadRight(50_000));
                Assert.Equal($"{index}", (await client.ReceiveAsync()).Payload.Trim());
            }
        });
        await Eventually.Holds(async () =>
        {
            await Kafka.SettleAsync();
            Kafka.Advance(TimeSpan.FromMilliseconds(250));
            return transfer.IsCompleted;
        });

        // At the quota's rate, the transfer takes 60 s, less the first burst and the last pause.
        await transfer;
        Assert.InRange((Kafka.Now - start).TotalSeconds, 30, double.MaxValue);
    }

    private static Login As(string user, int version = 5) => new(version) { User = user, Password = Password };

    private static AclBinding Allow(string topic, AclOperation operation) =>
        new(new(AclResourceType.Topic, topic), "User:alice", operation);

    /// <summary>The user admin is a super user. The first ACL turns the authorizer on.</summary>
    private Task StartSecuredAsync(Action<TestKafkaOptions>? configure = null) => StartAsync(1, options =>
    {
        options.User("admin", Password).User("alice", Password);
        configure?.Invoke(options);
    });
}
