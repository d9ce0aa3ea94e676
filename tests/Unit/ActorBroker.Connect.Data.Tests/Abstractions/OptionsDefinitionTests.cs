namespace ActorBroker.Connect.Data.Tests.Abstractions;

public sealed class OptionsDefinitionTests
{
    private static readonly OptionsDefinition Definition = OptionsDefinition.Of(typeof(Sample));

    private enum KeyMode
    {
        None,
        RecordKey,
    }

    [Fact]
    public void Values_are_trimmed_and_match_in_any_case()
    {
        var options = Bind("size= 7 ", "mode=RECORD_KEY", "fields=a, b,", "wait.ms=1500", "codec=GZIP", "enabled=TRUE", "driver.x=1");

        Assert.Equal((7, KeyMode.RecordKey, "gzip", true), (options.Size, options.Mode, options.Codec, options.Enabled));
        Assert.Equal(TimeSpan.FromSeconds(1.5), options.Wait);
        Assert.Equal(["a", "b"], options.Fields);
        Assert.Equal("1", options.Driver!["x"]);
    }

    [Fact]
    public void Initial_values_are_the_defaults()
    {
        Assert.Equal(10, Bind("legacy=OFF").Size);
        Assert.Equal([null, "10", "none", "", "2000", null, null, null], Definition.Settings.Select(setting => setting.Default));
    }

    [Theory]
    [InlineData("size=0", "at least 1")]
    [InlineData("size=3000000000", "at most 2147483647")]
    [InlineData("size=1,5", "an integer")]
    [InlineData("wait.ms=5s", "milliseconds")]
    [InlineData("mode=1", "none, record_key")]
    [InlineData("enabled=yes", "true or false")]
    [InlineData("legacy=on", "supports only \"off\"")]
    [InlineData("feilds=a", "Did you mean fields?")]
    [InlineData("WAIT_MS=1", "Did you mean wait.ms?")]
    [InlineData("something.else=1", "not supported")]
    public void An_error_names_the_setting_and_the_remedy(string setting, string expected)
    {
        var error = Assert.Single(Assert.Throws<PluginSettingsException>(() => Bind(setting)).Errors);

        Assert.Equal(setting.Split('=')[0], error.Setting);
        Assert.Contains(expected, error.Message);
    }

    [Theory]
    [InlineData("colour=red", "is unknown, and is ignored")]
    [InlineData("wait.sm=1", "Did you mean wait.ms?")]
    [InlineData("_fields=a", "is unknown")]
    [InlineData("license.key=1", "is ignored. It is free.")]
    [InlineData("driver.pool=1", "is ignored. It is free.")]
    [InlineData("codec=lzo", "is ignored. Nothing is compressed.")]
    public void A_harmless_setting_is_a_warning(string setting, string expected)
    {
        var warnings = new List<PluginSettingError>();

        var options = (Sample)Definition.Bind(Parse(setting), warnings.Add, toleratesUnknown: true);

        Assert.Contains(expected, Assert.Single(warnings).Message);
        Assert.Equal((null, 0), (options.Codec, options.Driver!.Count));
    }

    [Theory]
    [InlineData("feilds=a")]
    [InlineData("license.tls.mode=on")]
    [InlineData("MASK_WITH_chars=a")]
    [InlineData("mask.wiht.chars=a")]
    public void A_rejected_setting_or_a_misspelled_filter_stays_an_error(string setting) => Assert.Equal(
        setting.Split('=')[0],
        Assert.Throws<PluginSettingsException>(() => Definition.Bind(Parse(setting), toleratesUnknown: true)).Errors.Single().Setting);

    [Fact]
    public void All_errors_are_reported_together_and_without_values()
    {
        var settings = new Dictionary<string, string?> { ["size"] = "hunter2", ["codec"] = "hunter2" };

        var error = Assert.Throws<PluginSettingsException>(() => Definition.Bind(settings));

        Assert.Equal(["url", "size", "codec"], error.Errors.Select(item => item.Setting));
        Assert.DoesNotContain("hunter2", error.Message);
    }

    [Fact]
    public void An_alias_must_not_contradict_its_setting()
    {
        Assert.Equal(3, Bind("count=3").Size);
        Assert.Throws<PluginSettingsException>(() => Bind("count=3", "size=4"));
    }

    [Fact]
    public void The_longest_duration_fits_a_timer()
    {
        using var timer = new CancellationTokenSource(Bind($"wait.ms={long.MaxValue}").Wait);

        Assert.False(timer.IsCancellationRequested);
    }

    private static Sample Bind(params string[] settings) => (Sample)Definition.Bind(Parse(settings));

    private static Dictionary<string, string?> Parse(params string[] settings) =>
        settings.Append("url=x").Select(setting => setting.Split('=')).ToDictionary(pair => pair[0], string? (pair) => pair[1]);

    [FixedSetting("legacy", "off")]
    [IgnoredSettings("It is free.", "license.*", "driver.pool")]
    [RejectedSettings("Use a transform.", "license.tls.*", "mask.with.*")]
    private sealed class Sample
    {
        [Setting("url", "")]
        public required string Url { get; init; }

        [Setting("size", "", Min = 1, Aliases = ["count"])]
        public int Size { get; init; } = 10;

        [Setting("mode", "")]
        public KeyMode Mode { get; init; }

        [Setting("fields", "")]
        public IReadOnlyList<string> Fields { get; init; } = [];

        [Setting("wait.ms", "")]
        public TimeSpan Wait { get; init; } = TimeSpan.FromSeconds(2);

        [Setting("codec", "", OneOf = ["none", "gzip"])]
        [ToleratedValues("Nothing is compressed.", "lzo")]
        public string? Codec { get; init; }

        [Setting("enabled", "")]
        public bool? Enabled { get; init; }

        [Setting("driver.", "")]
        public IReadOnlyDictionary<string, string>? Driver { get; init; }
    }
}
