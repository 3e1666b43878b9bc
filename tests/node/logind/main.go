// Command logind implements just enough of systemd-logind to notify a kubelet that its node is about to shut down.
//
// On SIGUSR1 it announces the shutdown on the system bus, and exits once all inhibitor locks are released.
package main

import (
	"io"
	"log"
	"os"
	"os/signal"
	"sync"
	"syscall"

	"github.com/godbus/dbus/v5"
	"github.com/godbus/dbus/v5/prop"
)

const (
	path  = dbus.ObjectPath("/org/freedesktop/login1")
	iface = "org.freedesktop.login1.Manager"
)

type manager struct {
	mutex sync.Mutex
	// Both ends of each lock's pipe. The lock's holder has a copy of the second one.
	locks [][2]*os.File
}

// Inhibit returns a lock that delays the shutdown until it is closed.
func (m *manager) Inhibit(what, who, why, mode string) (dbus.UnixFD, *dbus.Error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return 0, dbus.MakeFailedError(err)
	}
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.locks = append(m.locks, [2]*os.File{reader, writer})
	return dbus.UnixFD(writer.Fd()), nil
}

func main() {
	shutdown := make(chan os.Signal, 1)
	signal.Notify(shutdown, syscall.SIGUSR1)
	bus, err := dbus.ConnectSystemBus()
	check(err)
	m := &manager{}
	check(bus.Export(m, path, iface))
	delay := map[string]*prop.Prop{"InhibitDelayMaxUSec": {Value: uint64(60_000_000)}}
	_, err = prop.Export(bus, path, prop.Map{iface: delay})
	check(err)
	_, err = bus.RequestName("org.freedesktop.login1", dbus.NameFlagDoNotQueue)
	check(err)

	<-shutdown
	check(bus.Emit(path, iface+".PrepareForShutdown", true))
	m.mutex.Lock()
	defer m.mutex.Unlock()
	for _, lock := range m.locks {
		check(lock[1].Close())
		_, err = io.ReadAll(lock[0])
		check(err)
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
