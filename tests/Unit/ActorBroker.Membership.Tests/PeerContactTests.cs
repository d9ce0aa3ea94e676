using ActorBroker.Engine.Remoting;
using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Membership.Tests;

/// <summary>Two nodes that monitor each other, with the cluster profile's intervals and a simulated clock.</summary>
public sealed class PeerContactTests
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private readonly FakeTimeProvider time = new();
    private readonly Node first;
    private readonly Node second;

    public PeerContactTests()
    {
        first = new Node(time);
        second = new Node(time);
        first.ConnectTo(second);
        second.ConnectTo(first);
        for (var round = 0; round < 3; round++)
        {
            Pass(1);
            first.Detector.HeartBeat();
            second.Detector.HeartBeat();
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Both_ends_notice_a_cut_within_the_acceptable_pause(bool isOneWay)
    {
        Pass(25);
        first.Detector.HeartBeat();
        second.Detector.HeartBeat();
        Pass(10);
        Assert.True(first.CanSleep && second.CanSleep);

        first.Wire.IsCut = true;
        second.Wire.IsCut = !isOneWay;
        Pass(3);
        Assert.False(first.CanSleep || second.CanSleep);
        Pass(1);
        Assert.True(first.Detector.IsAvailable && second.Detector.IsAvailable);
        Pass(1);
        Assert.False(first.Detector.IsAvailable || second.Detector.IsAvailable);

        first.Wire.IsCut = second.Wire.IsCut = false;
        Pass(2);
        Assert.True(first.CanSleep && second.CanSleep);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_reset_restores_the_heartbeats_until_one_is_answered(bool reconnectsImmediately)
    {
        Pass(1);
        first.Contact.OnClosed(first.Wire);
        second.Contact.OnClosed(first.Wire);
        if (reconnectsImmediately)
        {
            time.Advance(Interval / 2);
            first.ConnectTo(second);
        }

        Pass(1);
        Assert.False(second.CanSleep);
        Assert.Equal(reconnectsImmediately, first.CanSleep);

        first.ConnectTo(second);
        second.Detector.HeartBeat();
        Pass(1);
        Assert.True(first.CanSleep && second.CanSleep);
    }

    [Fact]
    public void Traffic_replaces_the_pulses()
    {
        var pulses = first.Wire.Frames;
        Pass(20, () =>
        {
            first.Contact.OnSent(first.Wire);
            second.Contact.OnReceived(first.Wire, null);
        });

        Assert.Equal(pulses, first.Wire.Frames);
        Assert.True(second.CanSleep && second.Detector.IsAvailable);
    }

    [Fact]
    public void Pulses_do_not_keep_a_member_whose_actors_have_stopped_responding()
    {
        Pass(40);

        Assert.False(first.Detector.IsAvailable);
    }

    [Fact]
    public void Another_process_at_the_same_address_does_not_keep_the_member()
    {
        Pass(1);
        second.ConnectTo(first);
        Pass(5);

        Assert.False(first.Detector.IsAvailable);
    }

    [Fact]
    public void A_peer_of_an_earlier_release_still_gets_heartbeats()
    {
        second.ConnectTo(first);
        second.Wire.IsCut = true;
        Pass(10, () =>
        {
            first.Contact.OnReceived(second.Wire, null);
            first.Detector.HeartBeat();
        });

        Assert.False(first.CanSleep);
        Assert.True(first.Detector.IsAvailable);
    }

    [Fact]
    public void A_pulse_has_a_fixed_encoding_that_is_not_a_fragment()
    {
        var pulse = PulseFrame.Encode(TimeSpan.FromMilliseconds(600));

        Assert.Equal("6d5802000012020803", Convert.ToHexStringLower(pulse.Span));
        Assert.False(MessageFragments.IsFragment(pulse.Span));
    }

    [Theory]
    [InlineData(300, 0)]
    [InlineData(750, 600)]
    public void A_planned_sleep_is_not_a_pause(int elapsedMs, int pauseMs)
    {
        var pauses = new OwnPauses(time);
        pauses.ExpectSleep(TimeSpan.FromMilliseconds(150));
        time.Advance(TimeSpan.FromMilliseconds(elapsedMs));
        pauses.Look();

        Assert.Equal(pauseMs, pauses.Longest.TotalMilliseconds, precision: 1);
    }

    private void Pass(int intervals, Action? traffic = null)
    {
        for (var i = 0; i < intervals; i++)
        {
            time.Advance(Interval);
            traffic?.Invoke();

            // A running node checks for its own pauses at least once in each interval.
            first.Pauses.Look();
            second.Pauses.Look();
            first.Contact.SendPulse(Interval);
            second.Contact.SendPulse(Interval);
            first.CanSleep = first.Detector.CanRelyOn(first.Contact, Interval);
            second.CanSleep = second.Detector.CanRelyOn(second.Contact, Interval);
        }
    }

    private sealed class Node(TimeProvider time)
    {
        public PeerContact Contact { get; } = new(time);

        public OwnPauses Pauses { get; } = new(time);

        public PromptFailureDetector Detector => field ??= new(TimeSpan.FromSeconds(1), time, Pauses, () => false);

        public Wire Wire { get; private set; } = null!;

        public bool CanSleep { get; set; }

        public void ConnectTo(Node peer)
        {
            Wire = new Wire(peer.Contact);
            Contact.OnOpened(Wire, isOutbound: true);
            peer.Contact.OnOpened(Wire, isOutbound: false);
        }
    }

    private sealed class Wire(PeerContact receiver) : AssociationHandle(Address.AllSystems, Address.AllSystems)
    {
        public bool IsCut { get; set; }

        public int Frames { get; private set; }

        public override bool Write(ByteString payload)
        {
            Frames++;
            if (!IsCut)
            {
                receiver.OnReceived(this, PulseFrame.TryDecode(payload.Span));
            }

            return true;
        }

        [Obsolete("Use the overload with a reason.")]
        public override void Disassociate() => IsCut = true;
    }
}
