using ActorBroker.Client;

namespace ActorBroker.Mqtt.Tests.Operations;

public sealed class MosquittoImportTests : RawTest
{
    /// <summary>Written by mosquitto_passwd 2.0 and by Argon2's reference tool.</summary>
    private const string Passwords = """
        old:$6$AIyeIZJ/QCHsMG0y$kffFYdizKf8QfUJsUepFutFbRGXSZ9jJutWZRRV8xLxSqyo4wtq98jUQAzB6KRwK5PiR6R8ztdV4d80jRcMV0g==
        meter:$7$101$o1Yo3/rQWOILl3q2$2/T856OIexLhVuxOpLiV29QiUtdV4e4xu1df8zhfBtflUblK/8EpcEg7kEgbTJJKpK2yXpdVAwkGFGWOvl4aVQ==
        new:$argon2id$v=19$m=1024,t=2,p=2$c2FsdHNhbHRzYWx0$3T3PL1pRWQ6tDg+1a3+hR/+QpOyFgDcFmHOskHt+zPw
        """;

    private const string Acls = """
        topic anonymous/#
        user meter
        topic write plant/#
        topic deny plant/valve
        user old
        topic read plant/#
        pattern own/%u/%c
        """;

    private static Login Meter => new() { User = "meter", Password = "pass:7" };

    [Fact]
    public async Task Devices_keep_their_passwords_and_their_topics()
    {
        await StartNodeAsync(("mqtt.acl-file", Write(Acls)));
        await Cluster.RunAsync($"mqtt import-users {Write(Passwords)}");
        await Kafka.Nodes[0].KillAsync();
        await Kafka.Nodes[0].StartAsync();

        var login = Meter;
        var meter = await ConnectAsync(login);
        var reader = await SubscriberAsync("#", 1, new() { User = "old", Password = "päss 6" });
        await ConnectAsync(new() { User = "new", Password = "argon" });
        await meter.PublishAsync($"own/meter/{login.Id}", "private");
        await meter.PublishAsync("plant/heat", "21");

        Assert.Equal("21", (await reader.ReceiveAsync()).Payload);
        Assert.Equal((0x87, 0x87), (await meter.TryPublishAsync(new("plant/valve")), await meter.TryPublishAsync(new("anonymous/a"))));
        Assert.Equal(0x87, await reader.TryPublishAsync(new("plant/heat")));
        Assert.Equal((0x86, 0x87), (await RejectionOfAsync(Meter with { User = "new" }), await RejectionOfAsync(new())));
        Assert.Contains("mqtt.require-login does not protect", await Cluster.RunAsync("doctor", null));
    }

    [Theory]
    [InlineData("", "a", 0x87)]
    [InlineData("topic #", "$own/a", 0x87)]
    [InlineData("topic $own/#", "$own/a", 0)]
    public async Task An_ACL_file_allows_only_what_it_names(string rules, string topic, int code)
    {
        await StartAsync($"acl-file={Write(rules)}");

        Assert.Equal(code, await (await ConnectAsync()).TryPublishAsync(new(topic)));
    }

    [Fact]
    public async Task A_device_never_becomes_a_super_user()
    {
        await StartNodeAsync(("super.users", "User:meter"));

        Assert.Contains("line 2 (meter)", await Cluster.RunAsync($"mqtt import-users {Write(Passwords)} --overwrite", 1));
        Assert.Equal(0x86, await RejectionOfAsync(Meter));
    }

    [Fact]
    public async Task An_import_names_each_skipped_line_and_replaces_a_password_only_on_request()
    {
        await StartNodeAsync(("amqp.require-login", "true"));
        await Kafka.Admin.Users.SetPasswordAsync("meter", "earlier", Model.Security.ScramMechanism.Sha256);
        var file = Write($"{Passwords}\nplain:hunter2\nhunter2\ncut:$7$101$c2FsdA==$AAAA");

        await Cluster.RunAsync($"mqtt import-users {file} --dry-run", 1);
        var report = await Cluster.RunAsync($"mqtt import-users {file}", 1);

        Assert.Matches(@"(?s)Imported 2 .*line 2 \(meter\).*line 4 \(plain\).*line 5: .*line 6 \(cut\).*--grant", report);
        Assert.DoesNotContain("hunter2", report);
        await ConnectAsync(Meter with { Password = "earlier" });

        await Cluster.RunAsync($"mqtt import-users {Write(Passwords)} --overwrite --grant mqtt");

        await (await ConnectAsync(Meter)).PublishAsync("a", "b");
        var acls = await Kafka.Admin.Acls.DescribeAsync(new AclFilter());
        Assert.Equal(
            ["Allow mqtt:mqtt", "Deny imported:mosquitto"],
            acls.Select(static acl => $"{acl.Permission} {acl.Resource.Name}").Distinct().Order(StringComparer.Ordinal));
        Assert.DoesNotContain(acls, static acl => acl is { Principal: "User:meter", Permission: AclPermission.Deny });
    }

    [Fact]
    public async Task No_device_is_imported_where_a_missing_ACL_allows_everything()
    {
        await StartAsync(1, static options =>
            options.Config("authorizer.type", "standard").Config("allow.everyone.if.no.acl.found", "true").Http = true);

        Assert.Contains("allow.everyone.if.no.acl.found", await Cluster.RunAsync($"mqtt import-users {Write(Passwords)}", 1));

        Assert.Empty(await Kafka.Admin.Users.DescribeAsync());
    }

    [Fact]
    public async Task Doctor_lists_the_devices_without_a_marker()
    {
        await StartAsync(1, static options => options.User("admin", "secret")
            .Acl(new(new(AclResourceType.Topic, "unused"), "User:alice", AclOperation.Describe)).Http = true);
        var login = "--command-config " + Write("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\n"
            + "sasl.username=admin\nsasl.password=secret");
        await Cluster.RunAsync($"mqtt import-users {Write(Passwords)} --grant mqtt {login}");
        Assert.DoesNotContain("not confined", await Cluster.RunAsync($"doctor {login}", null));

        // Release 1.0.0 stored the passwords without markers.
        await Kafka.Admin.Acls.DeleteAsync([new() { Permission = AclPermission.Deny }]);
        await Cluster.RunAsync($"acls add --operation Describe --topic imported:mosquitto --allow-principal User:new {login}");

        Assert.Matches(@"not\s+confined\s+to\s+MQTT:\s+meter,\s+old\b", await Cluster.RunAsync($"doctor {login}", null));
    }

    [Theory]
    [InlineData("true", 0, 1)]
    [InlineData("false", 0x87, 0x87)]
    public async Task RabbitMQs_permissions_allow_MQTT_only_on_request(string isOn, int published, int subscribed)
    {
        await StartAsync(1, options => options.Config("mqtt.require-login", "true").Config("mqtt.rabbitmq-permissions", isOn)
            .Config("amqp.require-login", "true").Config("amqp.default-user", "boss").Config("amqp.default-password", "secret"));
        await Eventually.Holds(async () => isOn == "true" || (await Kafka.Admin.Acls.DescribeAsync(new AclFilter())).Count > 1);

        var client = await ConnectAsync(new() { User = "boss", Password = "secret" });

        Assert.Equal((published, subscribed), (await client.TryPublishAsync(new("a")), await client.TrySubscribeAsync("b")));
    }

    private static string Write(string text)
    {
        var path = Path.Combine(Scratch.Create("mosquitto").FullName, "file");
        File.WriteAllText(path, text);
        return path;
    }

    private Task StartNodeAsync((string Name, string Value) setting) =>
        StartAsync(1, options => options.Config("mqtt.require-login", "true").Config(setting.Name, setting.Value).Http = true);
}
