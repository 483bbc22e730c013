package main

import (
	"bufio"
	"fmt"
	"os"

	"github.com/hashicorp/memberlist"
)

// member is the node of one machine. It answers each line with the number of live members, until standard input ends. The first node
// has its own address as the seed.
func member(address, seed string) {
	config := configure(address, 7946)
	config.BindAddr = address
	list, err := memberlist.Create(config)
	exitOn(err)
	if seed != address {
		_, err = list.Join([]string{seed})
		exitOn(err)
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fmt.Println(list.NumMembers())
	}
}
